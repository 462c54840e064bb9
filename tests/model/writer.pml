/* Rule 23, second part: the record follows the writes. A DRBD resource without the handler is Primary on both hosts. Its link breaks and
 * heals, the guest is migrated live, crashes, or is started by people on any copy. Their guest is seen by its host before it ends.
 */
#include "rules.pml"

#ifndef FOLLOWS_ARRIVALS
#define FOLLOWS_ARRIVALS 1  /* the host to which a guest is migrated becomes the writer */
#endif
#ifndef FOLLOWS_WRITES
#define FOLLOWS_WRITES 1    /* a guest that is seen on a copy that may be old makes the copies diverge */
#endif

#define NOWHERE 2

bool link = 1, has_all[2] = 1;      /* the world: which copy has every completed write */
byte guest = NOWHERE;
bool is_unseen;                     /* people have started it, and its host has not looked yet */
bit writer; bool diverged;          /* the journal */

#define other (1 - h)
#define in_sync (link && has_all[0] && has_all[1])

active [2] proctype host() {
    bit h = _pid;
end:
    do
    :: atomic { guest == h -> has_all[h] = 1; has_all[other] = has_all[other] && link }
    :: atomic { guest == h && !is_unseen -> guest = NOWHERE }
    /* ActorHa's start, and its live move, whose hand-over is followed by the next entry */
    :: atomic { guest == NOWHERE && !diverged && (writer == h || in_sync) -> assert(has_all[h]); writer = h; guest = h }
    :: atomic { guest == other && !is_unseen && in_sync -> guest = h; writer = (FOLLOWS_ARRIVALS -> h : writer) }
    /* people: their decision gives up what the other copy has */
    :: atomic { guest == NOWHERE -> guest = h; is_unseen = 1; has_all[other] = has_all[other] && has_all[h]; has_all[h] = 1 }
    :: atomic { guest == h && is_unseen ->
                is_unseen = 0;
                if
                :: writer != h && in_sync && !diverged -> writer = h
                :: writer != h && !in_sync && !diverged && FOLLOWS_WRITES -> writer = h; diverged = 1
                :: else
                fi }
    /* a divergence ends when DRBD has the copies in sync again */
    :: atomic { writer == h && in_sync -> diverged = 0 }
    :: atomic { link && has_all[other] && guest != h -> has_all[h] = 1 }
    :: h == 0 -> link = !link
    od
}
