/* Rule 20: people migrate the VM at any time, and under maintenance also stop it and start it elsewhere. They never run it twice
 * themselves; the cluster must not start it beside their copy. An observation is made in one step and recorded in a later one, and an
 * agent may pause for ever between the two. A start is permitted in one step and carried out in a later one. Fencing is a single step
 * here: protocol.pml has it in full. People wait for a start that is under way, as a hypervisor's own lock makes them.
 * SEARCH_IS_NEW=0: an observation from before the search began counts.
 */
#include "rules.pml"
#ifndef SEARCH_IS_NEW
#define SEARCH_IS_NEW 1
#endif

#define NOBODY 2
#define UNKNOWN 0
#define NONE 1
#define COPY 2

/* The world. ours: the process is the one that the journal knows; moved: it has ended by a migration. */
bool vm[2], ours[2], moved[2], off[2];
/* The journal. */
byte owner, result[2];
bool running = 1, maintenance, searching, permitted;
/* What each agent has observed and not yet recorded. */
byte seen[2];

#define other (1 - h)
#define answered(x) (off[x] || result[x] == NONE)

inline begin_search() {
  searching = SEARCH_BEFORE_START; permitted = 0;
  result[0] = UNKNOWN; result[1] = UNKNOWN;
  seen[0] = (SEARCH_IS_NEW -> UNKNOWN : seen[0]); seen[1] = (SEARCH_IS_NEW -> UNKNOWN : seen[1])
}

proctype host(byte h) {
end:
  do
  /* People and faults. */
  :: d_step { vm[h] -> vm[h] = 0; ours[h] = 0 }
  :: d_step { vm[h] && !vm[other] && !off[other] && (ours[h] || maintenance) ->
              moved[h] = ours[h]; vm[h] = 0; ours[h] = 0; vm[other] = 1 }
  :: d_step { maintenance && !permitted && !off[h] && !vm[0] && !vm[1] -> vm[h] = 1 }
  :: d_step { !maintenance -> maintenance = 1 }
  :: d_step { maintenance -> maintenance = 0; begin_search() }
  :: d_step { !maintenance && !off[0] && !off[1] -> off[h] = 1; vm[h] = 0; ours[h] = 0;
              if :: owner == h -> owner = NOBODY; running = 0; permitted = 0 :: else fi }
  /* The agent: an end, a search, a stray. */
  :: d_step { !off[h] && !maintenance && owner == h && running && !ours[h] -> running = 0;
              if :: moved[h] -> begin_search() :: else fi; moved[h] = 0 }
  :: d_step { !off[h] -> seen[h] = (vm[h] && !ours[h] -> COPY : NONE) }
  :: d_step { !off[h] && !maintenance && searching && seen[h] != UNKNOWN && !(owner == h && running && !ours[h]) -> result[h] = seen[h] }
  :: d_step { !off[h] && !maintenance && searching && answered(0) && answered(1) -> searching = 0 }
  :: d_step { !off[h] && !maintenance && vm[h] && !ours[h] -> vm[h] = 0 }
  /* The agent: release, adopt, take, start. */
  :: d_step { !off[h] && !maintenance && owner == h && !running -> owner = NOBODY; permitted = 0 }
  :: d_step { !off[h] && !maintenance && searching && vm[h] && result[h] == COPY && answered(other) && owner != other && !running ->
              owner = h; running = 1; ours[h] = 1; searching = 0 }
  :: d_step { !off[h] && !maintenance && !searching && owner == NOBODY -> owner = h }
  :: d_step { !off[h] && !maintenance && !searching && owner == h && !running && !vm[h] -> permitted = 1 }
  :: d_step { !off[h] && owner == h && permitted && !vm[h] -> permitted = 0; vm[h] = 1; ours[h] = 1; running = 1;
              assert(!(vm[0] && vm[1])) }
  od
}

init { atomic { vm[0] = 1; ours[0] = 1; run host(0); run host(1) } }
