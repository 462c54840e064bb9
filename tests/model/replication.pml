/* Rules 25 and 26: a VM with two disks that are replicated one after the other. Runs fail, hosts lose their power and agents die at any
 * step. A disk is the set of the writes that it has, one bit each; at most one write may be lost without an operator.
 */
#include "rules.pml"

#ifndef ROLLS_BACK
#define ROLLS_BACK 1              /* a takeover goes back to the snapshot that both disks have */
#endif
#ifndef TAKEOVER_IS_RECORDED
#define TAKEOVER_IS_RECORDED 1    /* it is recorded before it begins */
#endif

bool up[2] = 1, complete[2] = 1;                          /* the world: power, and whether both disks have a common snapshot */
byte first[2], second[2], kept, written, newest;
bit home; bool job_on = 1, sending; byte snapshot;       /* Proxmox VE */
bit source; bool outdated[2], taking, accepted, stated;   /* the journal */
byte step[2];                                             /* how far each host's agent is in a takeover */

#define other (1 - h)
#define lacks(disk) (newest & ~disk)
#define within_bound(disk) ((lacks(disk) & (lacks(disk) - 1)) == 0)
#define idle (step[0] == 0 && step[1] == 0)

inline nothing_is_destroyed() { assert((first[0] | first[1] | kept) == written && (second[0] | second[1] | kept) == written) }

active [2] proctype host() {
    bit h = _pid;
end:
    do
    :: atomic { !up[h] -> up[h] = 1 }
    :: atomic { up[h] -> up[h] = 0; step[h] = 0; sending = 0; snapshot = 0 }
    :: atomic { step[h] > 0 -> step[h] = 0 }
    /* the guest starts, and writes */
    :: atomic { up[h] && home == h && source == h && !taking && written < 15 ->
                assert(first[h] == second[h] && (lacks(first[h]) == 0 || (stated && (accepted || within_bound(first[h])))));
                newest = first[h] | (written + 1); written = written * 2 + 1; first[h] = newest; second[h] = newest; accepted = 0; stated = 0 }
    /* a run */
    :: atomic { up[0] && up[1] && home == h && job_on -> snapshot = second[h]; first[other] = first[h]; sending = 1; nothing_is_destroyed() }
    :: atomic { home == h && sending -> second[other] = snapshot; complete[other] = 1; sending = 0; snapshot = 0; nothing_is_destroyed() }
    /* a move */
    :: atomic { up[0] && up[1] && home == h && source == h && !taking && idle && !sending && !outdated[other] ->
                first[other] = first[h]; second[other] = second[h]; complete[other] = 1; home = other; nothing_is_destroyed() }
    /* a takeover */
    :: atomic { source != h && !up[other] -> accepted = 1 }
    :: atomic { up[h] && source != h && !up[other] && !taking && idle && !outdated[h] -> taking = TAKEOVER_IS_RECORDED; step[h] = 1 }
    :: atomic { step[h] == 1 && home != h && !up[other] && complete[h] && (within_bound(second[h]) || accepted || !LOSS_IS_BOUNDED) ->
                job_on = 0; step[h] = 2 }
    :: atomic { step[h] == 2 -> first[h] = (ROLLS_BACK -> second[h] : first[h]); step[h] = 3; nothing_is_destroyed() }
    :: atomic { step[h] == 3 -> home = h; step[h] = 0 }
    /* the journal follows the configuration */
    :: atomic { up[h] && home != source && idle -> outdated[source] = taking; stated = stated || taking; source = home; taking = 0 }
    :: atomic { up[h] && taking && home == source && idle -> taking = 0 }
    /* the return */
    :: atomic { up[h] && outdated[h] && home != h -> kept = kept | first[h]; first[h] = 0; second[h] = 0; complete[h] = 0; outdated[h] = 0 }
    :: atomic { up[h] && home == h && source == h && !taking && (!outdated[other] || !KEEP_BEFORE_REPLICATING) -> job_on = 1 }
    od
}
