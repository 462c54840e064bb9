/* Rule 23, second part: the record follows the writes. A DRBD resource without the handler is Primary on both hosts. Its link breaks and
 * heals, the guest is migrated live, crashes, or is started by people on any copy. Their guest is seen by its host before it ends.
 */
#include "rules.pml"

#ifndef FOLLOWS_ARRIVALS
#define FOLLOWS_ARRIVALS 1  /* the host to which a guest is migrated becomes the writer */
#endif
#ifndef FOLLOWS_WRITES
#define FOLLOWS_WRITES 1    /* a guest that is seen on a copy makes its host the writer, or the copies diverge */
#endif

#define NOWHERE 2

bool link = 1, has_all[2] = 1;      /* the world: which copy has every completed write */
byte guest = NOWHERE;
bool by_people;                     /* they have started it */
bit writer; bool diverged;          /* the journal */

#define other (1 - h)
#define is_seen (!by_people || writer == guest || diverged)
#define in_sync (link && has_all[0] && has_all[1])

active [2] proctype host() {
    bit h = _pid;
end:
    do
    :: atomic { guest == h -> has_all[h] = 1; has_all[other] = has_all[other] && link }
    :: atomic { guest == h && (is_seen || !FOLLOWS_WRITES) -> guest = NOWHERE; by_people = 0 }
    /* ActorHa's start, and its live move, whose hand-over is followed by the next entry */
    :: atomic { guest == NOWHERE && !diverged && (writer == h || in_sync) -> assert(has_all[h]); writer = h; guest = h }
    :: atomic { guest == other && !by_people && in_sync -> guest = h; writer = (FOLLOWS_ARRIVALS -> h : writer) }
    /* people: their decision gives up what the other copy has */
    :: atomic { guest == NOWHERE -> guest = h; by_people = 1; has_all[other] = has_all[other] && has_all[h]; has_all[h] = 1 }
    /* its host's look */
    :: atomic { guest == h && by_people && writer != h && !diverged && FOLLOWS_WRITES -> writer = h; diverged = !in_sync }
    /* a divergence ends when DRBD has the copies in sync again */
    :: atomic { writer == h && in_sync -> diverged = 0 }
    :: atomic { link && has_all[other] && guest != h -> has_all[h] = 1 }
    :: h == 0 -> link = !link
    od
}
