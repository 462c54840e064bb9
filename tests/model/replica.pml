/* Rule 23: a DRBD resource on two hosts, with protocol C and ActorHa's fence-peer handler. The link breaks and heals, each side notices that
 * when it likes, hosts lose their power, and either may be promoted at any time. A look at a copy is reported at any time after it was made.
 */
#include "rules.pml"

#ifndef LOOK_IS_NEW
#define LOOK_IS_NEW 1       /* a look from before the newest entry does not count */
#endif
#ifndef HANDLER_WAITS
#define HANDLER_WAITS 1     /* a Primary without its link writes only after the entry */
#endif

bool link = 1;
bool up[2] = 1, has_all[2] = 1;                                   /* the world: power, and every completed write */
bool primary[2], connected[2], suspended[2], inconsistent[2];     /* what DRBD says on each side */
bool saw_sync[2], is_new[2];                                      /* each host's last look */
bit writer; bool current = 1;                                     /* the journal */

#define other (1 - h)
#define linked (link && up[0] && up[1])
#define may_use (!inconsistent[h] && (writer == h || current || !ONLY_THE_NEWEST_COPY))

inline record(is_current) { writer = h; current = is_current; is_new[0] = 0; is_new[1] = 0 }

active [2] proctype host() {
    bit h = _pid;
end:
    do
    :: atomic { !up[h] -> up[h] = 1 }
    :: atomic { up[h] -> up[h] = 0; primary[h] = 0; connected[h] = 0; suspended[h] = 0; saw_sync[h] = 0 }
    :: atomic { up[h] && connected[h] && !(linked && connected[other]) -> connected[h] = 0; suspended[h] = primary[h] && HANDLER_WAITS }
    :: atomic { suspended[h] && may_use -> record(0); suspended[h] = 0 }
    :: atomic { primary[h] && !connected[h] && !suspended[h] -> assert(has_all[h]); has_all[other] = 0 }
    :: atomic { primary[h] -> primary[h] = 0; suspended[h] = 0 }
    /* a start: the claim, and a promotion that calls the handler unless it is connected */
    :: atomic { up[h] && !primary[h] && may_use -> record(saw_sync[h] && (is_new[h] || !LOOK_IS_NEW)) }
    :: atomic { up[h] && !inconsistent[h] && linked && connected[0] && connected[1] && !primary[other] -> primary[h] = 1 }
    :: atomic { up[h] && !primary[h] && !connected[h] && may_use -> record(0); primary[h] = 1 }
    :: atomic { up[h] -> saw_sync[h] = connected[h] && !inconsistent[0] && !inconsistent[1]; is_new[h] = 1 }
    :: atomic { up[h] && writer == h && saw_sync[h] && (is_new[h] || !LOOK_IS_NEW) -> record(1) }
    /* DRBD connects, and this side is the source of the resynchronisation */
    :: atomic { linked && !connected[0] && !connected[1] && has_all[h] && !primary[other] ->
                connected[0] = 1; connected[1] = 1; suspended[h] = 0; inconsistent[other] = !has_all[other] }
    :: atomic { linked && connected[0] && connected[1] && inconsistent[h] -> inconsistent[h] = 0; has_all[h] = 1 }
    :: h == 0 -> link = !link
    od
}
