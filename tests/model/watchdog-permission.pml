/* Who may feed an armed watchdog, in ticks (docs/watchdog.md). watchdog.pml shows that A is reset in time once its permission has ended.
 * This model shows that the permission has ended, for good, when another host has waited feed-for and records its proof.
 * A has a permission from a write of its own, from a heartbeat that the other hosts have echoed, or from its previous agent. Every host
 * reads the journal late, and every message may be held up. A disputes a request, the others challenge it again, A arms with a shorter
 * time, and its agent crashes. The third host may have been added after A has armed.
 *   BY_WRITING=0          a quorum probe that only reads, and may be stale, counts like a write
 *   FROM_SENDING=0        an echo counts from its arrival
 *   EVERY_HOST=0          the echo of one host is enough
 *   SAME_POSITION=0       an echo counts whatever its sender has read
 *   SIGHTINGS_FIRST=0     a heartbeat's position is read before its sightings, as in version 0.6.0
 *   PUBLISH_FIRST=0       a host counts before its heartbeats have the position, as in version 0.6.0
 *   ONLY_NAMED=0          a host counts that the arming does not name
 *   START_RECORDED=0      a new agent takes echoes before it has written
 *   NO_PROOF_IN_DISPUTE=0 a disputed request gives a proof, as in version 0.6.0
 *   WAIT_ANEW=0           the wait goes on where it was before the dispute
 *   SAME_DEADLINE=0       a new agent feeds for the whole time again
 *   LOWER_FIRST=0         the stored deadline stays when the host arms with a shorter time
 *   REACH=1, 2, 3         a proof is given after A has fed by an echo; in a dispute; by its previous agent's deadline
 */
#ifndef BY_WRITING
#define BY_WRITING 1
#endif
#ifndef FROM_SENDING
#define FROM_SENDING 1
#endif
#ifndef EVERY_HOST
#define EVERY_HOST 1
#endif
#ifndef SAME_POSITION
#define SAME_POSITION 1
#endif
#ifndef SIGHTINGS_FIRST
#define SIGHTINGS_FIRST 1
#endif
#ifndef PUBLISH_FIRST
#define PUBLISH_FIRST 1
#endif
#ifndef ONLY_NAMED
#define ONLY_NAMED 1
#endif
#ifndef START_RECORDED
#define START_RECORDED 1
#endif
#ifndef NO_PROOF_IN_DISPUTE
#define NO_PROOF_IN_DISPUTE 1
#endif
#ifndef WAIT_ANEW
#define WAIT_ANEW 1
#endif
#ifndef SAME_DEADLINE
#define SAME_DEADLINE 1
#endif
#ifndef LOWER_FIRST
#define LOWER_FIRST 1
#endif
#ifndef REACH
#define REACH 0
#endif
#ifndef HOSTS
#define HOSTS 1                   /* besides A */
#endif
#ifndef ENTRIES
#define ENTRIES 4
#endif
#ifndef CRASHES
#define CRASHES 1
#endif
#define LONG 2
#define SHORT 1
#define NONE 0
#define OPEN 1
#define DISPUTED 2
#define FEED_FOR(at) (shortened && (at) >= shortened -> SHORT : LONG)

/* The journal. */
byte head;
byte phase[ENTRIES + 1];          /* of the request against A, after each entry */
byte began[ENTRIES + 1];          /* the entry from which the wait counts */
byte shortened;                   /* the entry that arms with the shorter time; 0 = none */
bool third_is_named, proved;

/* A. */
byte a_read;
byte age = LONG;                  /* of its newest write or heartbeat that counts */
byte stored, inherited;           /* ticks until the deadline in its file, and until the one that this agent found there */
bool has_written = 1;
byte crashes;
bool was_used;

/* Each other host, and its heartbeat to A. */
byte read[HOSTS], published[HOSTS], waited[HOSTS];
byte parts[HOSTS];                /* 0 none, 1 half filled, 2 sent */
byte echo_age[HOSTS], position[HOSTS];

#define BY_OWN (age < FEED_FOR(a_read))
#define FEEDS (phase[a_read] != OPEN && (BY_OWN || inherited > 0))
#define IS_NAMED(k) (k == 0 || third_is_named)
#define IS_NEEDED(k) (k == 0 || (third_is_named && EVERY_HOST))
#define HAS_ECHOED(k) (!IS_NEEDED(k) || (parts[k] == 2 && (position[k] == a_read || !SAME_POSITION)))
#define AGE_OF(k) (IS_NEEDED(k) && FROM_SENDING -> echo_age[k] : 0)
#define IS_PROVABLE(at) (phase[at] == OPEN || (phase[at] == DISPUTED && !NO_PROOF_IN_DISPUTE))
#define LAST (HOSTS - 1)
#define MAY_APPEND (head < ENTRIES && !proved)

#define append(next, from) phase[head + 1] = next; began[head + 1] = from; head++
#define own_entry(next, from) append(next, from); a_read = head; age = 0; has_written = 1
inline take_sighting(k) { echo_age[k] = 0 }
inline take_position(k) { position[k] = published[k] }
inline grow(ticks) { ticks = (ticks < LONG -> ticks + 1 : LONG) }
inline shrink(ticks) { ticks = (ticks -> ticks - 1 : 0) }

inline tick_of(k) {
  if :: parts[k] == 2 || (parts[k] == 1 && SIGHTINGS_FIRST) -> grow(echo_age[k]) :: else fi;
  if :: began[read[k]] && (published[k] >= began[read[k]] || !PUBLISH_FIRST) -> grow(waited[k]) :: else fi
}

#define STEPS_OF(k) \
  :: d_step { read[k] < head -> if :: began[read[k] + 1] != began[read[k]] -> waited[k] = 0 :: else fi; read[k]++ } \
  :: d_step { published[k] < read[k] -> published[k] = read[k] } \
  :: d_step { parts[k] == 0 -> parts[k] = 1; if :: SIGHTINGS_FIRST -> take_sighting(k) :: else -> take_position(k) fi } \
  :: d_step { parts[k] == 1 -> parts[k] = 2; if :: SIGHTINGS_FIRST -> take_position(k) :: else -> take_sighting(k) fi } \
  :: d_step { parts[k] == 2 -> parts[k] = 0; echo_age[k] = 0; position[k] = 0 } \
  :: d_step { read[k] == head && IS_PROVABLE(head) && waited[k] >= FEED_FOR(head) && (IS_NAMED(k) || !ONLY_NAMED) -> proved = 1 }

init {
  if :: HOSTS > 1 -> third_is_named = 1 :: skip fi;
  do
  /* The others request, challenge again, and withdraw. */
  :: d_step { MAY_APPEND && phase[head] == NONE -> append(OPEN, head + 1) }
  :: d_step { MAY_APPEND && phase[head] == DISPUTED -> append(OPEN, (WAIT_ANEW -> head + 1 : began[head])) }
  :: d_step { MAY_APPEND && phase[head] != NONE -> append(NONE, 0) }
  STEPS_OF(0)
#if HOSTS > 1
  STEPS_OF(1)
#endif

  /* A reads, writes, disputes, and arms with the shorter time. An entry that it reads after the proof would be that proof. */
  :: d_step { a_read < head -> a_read++; inherited = (phase[a_read] == OPEN -> 0 : inherited) }
  :: d_step { (a_read == head && !proved) || !BY_WRITING -> age = 0; has_written = 1 }
  :: d_step { MAY_APPEND && a_read == head && phase[head] == OPEN -> own_entry(DISPUTED, began[head]) }
  :: d_step { MAY_APPEND && a_read == head && phase[head] == NONE && !shortened ->
              if :: LOWER_FIRST -> stored = 0; inherited = 0 :: else fi;
              own_entry(NONE, 0); shortened = head }
  :: d_step { HAS_ECHOED(0) && HAS_ECHOED(LAST) && (has_written || !START_RECORDED) && AGE_OF(0) < age && AGE_OF(LAST) < age ->
              age = (AGE_OF(0) > AGE_OF(LAST) -> AGE_OF(0) : AGE_OF(LAST)); was_used = was_used || REACH == 1 }

  /* A stores its deadline. Its next agent may read any older state of the journal. */
  :: d_step { CRASHES -> stored = (FEEDS && BY_OWN -> FEED_FOR(a_read) - age : 0);
              stored = (FEEDS && inherited > stored -> inherited : stored) }
  :: d_step { crashes < CRASHES -> crashes++; age = LONG; a_read = 0; has_written = 0; inherited = (SAME_DEADLINE -> stored : LONG) }

  :: d_step { assert(!(proved && FEEDS));
              was_used = was_used || (REACH == 2 && FEEDS && phase[a_read] == DISPUTED) || (REACH == 3 && FEEDS && !BY_OWN);
              if :: proved && was_used -> assert(0) :: else fi }
  :: d_step { grow(age); shrink(stored); shrink(inherited); tick_of(0);                              /* one tick */
              if :: HOSTS > 1 -> tick_of(LAST) :: else fi }
  od
}
