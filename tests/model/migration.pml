/* Rule 22: one live migration from A to B. Entries are atomic against the journal's state (rule 1), but what a host has observed may be
 * old when its entry commits, and a permitted step may come at any later time. What is left afterwards is a search's business (rule 20).
 *
 * LIBVIRT=0: the source stays paused after a complete copy, whose last bytes may arrive late. LIBVIRT=1: the hypervisor ends the source
 * when the target confirms, and resumes it by itself if that answer is lost.
 * CONFIRM_BEFORE_RESUME=0: with libvirt, the source's agent resumes the target without waiting for that confirmation.
 * GIVE_UP_BEFORE_CANCEL=0: with plain QEMU, that agent ends its process and resumes the target although a cancellation has begun.
 * CANCEL_BEFORE_RESUME=0: the source resumes its guest without an entry.
 * SENT_BEFORE_HAND_OVER=0: a target takes a complete copy from a dead source that has not recorded it as sent, also with libvirt.
 */
#include "rules.pml"
#ifndef LIBVIRT
#define LIBVIRT 0
#endif
#ifndef CONFIRM_BEFORE_RESUME
#define CONFIRM_BEFORE_RESUME 1
#endif
#ifndef GIVE_UP_BEFORE_CANCEL
#define GIVE_UP_BEFORE_CANCEL 1
#endif
#ifndef CANCEL_BEFORE_RESUME
#define CANCEL_BEFORE_RESUME 1
#endif
#ifndef SENT_BEFORE_HAND_OVER
#define SENT_BEFORE_HAND_OVER 1
#endif

mtype = { GONE, INCOMING, PAUSED, RUNS, SENDING, SENT, HANDED_OVER, CANCELLING };
mtype src = RUNS, dst = INCOMING, phase = SENDING;
bool copying = 1, confirming;  /* the source's hypervisor is still at work */
bool wire;                     /* the last of the guest is on its way */
bool done, complete;           /* what A and B have observed: it is sent; it has arrived */
bool may_a, may_b;             /* own entries that permit a resume */
bool aborted, left;            /* A's driver has begun to cancel; it has ended its process for the target */
bool stale;                    /* the guest has run on A since the copy was made */
bool off_a, off_b;

init {
  do
  /* the hypervisors */
  :: d_step { copying && src == RUNS -> src = PAUSED; copying = 0; wire = 1; confirming = LIBVIRT; done = !LIBVIRT }
  :: d_step { copying -> copying = 0 }
  :: d_step { wire && dst == INCOMING -> dst = PAUSED; wire = 0 }
  :: d_step { confirming && src == PAUSED && dst == PAUSED -> src = GONE; confirming = 0; done = 1 }
  :: d_step { confirming && src == PAUSED -> src = RUNS; confirming = 0; stale = 1 }
  /* the source's agent */
  :: d_step { !off_a && done && (phase == SENDING || ((LIBVIRT || left) && phase == CANCELLING)) -> phase = SENT }
  :: d_step { !off_a && (phase == SENDING || phase == SENT) -> phase = CANCELLING; may_a = 1 }
  :: d_step { may_a || !CANCEL_BEFORE_RESUME -> aborted = 1 }
  :: d_step { aborted && src == PAUSED && !confirming -> src = RUNS; stale = 1 }
  :: d_step { !LIBVIRT && !off_a && done && dst == PAUSED && (!aborted || !GIVE_UP_BEFORE_CANCEL) -> src = GONE; left = 1 }
  :: d_step { (left || (LIBVIRT && (done || !CONFIRM_BEFORE_RESUME))) && dst == PAUSED -> dst = RUNS }
  /* the target's agent */
  :: d_step { dst == PAUSED || dst == RUNS -> complete = 1 }
  :: d_step { !off_b && complete && (phase == SENT || (phase == SENDING && off_a && (!LIBVIRT || !SENT_BEFORE_HAND_OVER))) ->
              phase = HANDED_OVER; may_b = 1 }
  :: d_step { (may_b || !HAND_OVER_BEFORE_RESUME) && dst == PAUSED -> dst = RUNS }
  /* faults */
  :: d_step { src != GONE -> src = GONE }
  :: d_step { dst != GONE -> dst = GONE }
  :: d_step { !off_a -> off_a = 1; src = GONE }
  :: d_step { !off_b -> off_b = 1; dst = GONE }
  :: assert(!(dst == RUNS && (src == RUNS || stale))); break
  od
}
