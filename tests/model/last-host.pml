/* Rule 27: host A recovers the cluster alone, and the lost host B and the witness W return. A and the old majority have separate
 * journals, so no entry keeps them apart. Members boot and lose their power at any time, also between the steps of the command.
 *
 * Assumed: a member that waits for startup-grace hears a running agent that it can reach, and the command stops A's agent for less than
 * that. With REACHABLE = 0 the operator has switched B on where it cannot reach A, and nothing holds. Once A has new secrets, it
 * is also assumed to run until B has seen them: the manual has the old witness retired first, because nothing else covers that time.
 */
#include "rules.pml"

#define IDLE      0
#define STOPPED   1  /* the command has stopped A's agent */
#define CHECKED   2  /* it has heard nobody, and has read no host as on */
#define RECOVERED 3

bool up_a = 1, up_b, up_w, linked = 1;  /* the world */
bool vm[2];                             /* the guest runs on A, on B */
byte command;
bool may_act;                           /* B has asked A since its boot */
bool gave_up;                           /* it has once had no answer */
bool superseded;                        /* B has heard the new generation */
bool kept;                              /* and has that on its disk */
bool same_boot;                         /* A has not rebooted since it recovered */
bool new_ca;                            /* A has replaced its secrets, so B understands no heartbeat */
bool other_ca;                          /* B has seen that CA */

#define A_ANSWERS    (up_a && linked && (command == IDLE || command == RECOVERED))
#define KEPT_OUT     (other_ca && OTHER_CA_IS_REMEMBERED)
#define OLD_MAJORITY (up_b && up_w && may_act && !superseded)

active proctype site() {
end:
    do
    :: atomic { up_a && (!new_ca || other_ca || kept) -> up_a = 0; vm[0] = 0; same_boot = 0; command = (command == RECOVERED -> RECOVERED : IDLE) }
    :: atomic { !up_a -> up_a = 1 }
    :: atomic { up_b -> up_b = 0; vm[1] = 0; may_act = 0; superseded = kept }
    :: atomic { !up_b -> up_b = 1 }
    :: atomic { up_w = !up_w }
    :: atomic { !REACHABLE || superseded || other_ca -> linked = !linked }

    :: atomic { up_a && command == IDLE -> command = STOPPED }
    :: atomic { command == STOPPED -> command = ((up_b || up_w) && linked && REFUSED_WHILE_HEARD -> IDLE : CHECKED) }
    :: atomic { command == CHECKED -> command = RECOVERED; same_boot = 1 }
    :: atomic { up_a && command == RECOVERED && (!up_b || superseded) -> new_ca = 1 }

    /* B asks: A answers with the old generation, or there is no answer in time. */
    :: atomic { up_b && A_ANSWERS && command == IDLE -> may_act = 1 }
    :: atomic { up_b && (!up_a || !linked || !ASK_AFTER_A_BOOT) && !KEPT_OUT -> may_act = 1; gave_up = 1 }
    :: atomic { up_b && A_ANSWERS && command == RECOVERED && !new_ca -> superseded = 1; kept = SUPERSEDED_FOR_GOOD; vm[1] = 0 }
    :: atomic { up_b && A_ANSWERS && new_ca -> other_ca = 1 }

    :: atomic { OLD_MAJORITY -> vm[1] = 1; assert(!(vm[0] && vm[1])) }

    /* After an ordinary power failure with A dead, the guest must still come back by itself. */
    :: atomic { COVER_BLACKOUT && vm[1] && !up_a && command == IDLE && gave_up -> assert(0) }

    /* A has waited since its boot, so that a host that can reach it has heard it. In the boot of the recovery it need not. */
    :: atomic { up_a && command == RECOVERED && (!up_b || !linked || superseded || other_ca || same_boot || !LAST_HOST_WAITS) ->
                vm[0] = 1; assert(!(vm[0] && vm[1])) }

    /* The old majority powers off a silent host. It must not do that to one that is recovering or has recovered. */
    :: atomic { OLD_MAJORITY && up_a && !A_ANSWERS && command >= CHECKED -> assert(!REACHABLE) }
    od
}
