/* The watchdog as proof, in ticks (docs/watchdog.md). A runs guests whether or not it is armed. While it is armed, it feeds its timer only
 * if less than FEED_FOR has passed since the start of its last committed write on a state without a request against it. The timer resets A
 * TIMER ticks after it was last fed, if the chip works. A may be paused between looking and feeding. When its agent dies, the kernel feeds
 * once more, unless the device stays open. A arms and disarms by entries, which cannot follow the request. The asker waits for the time
 * that the arming names, from the commit of its request, and then takes A for dead.
 *   FROM_START=0       a write counts from its end, and a read counts too
 *   DRILL_FIRST=0      a timer is armed, and counts, without a drill
 *   ARMED_ONLY=0       the asker also waits for a host that has disarmed
 *   DISARM_BY_ENTRY=0  a host feeds freely as soon as it has decided to disarm
 *   SAVING=2           the asker always leaves the kernel's feeding out; 1: only where the arming says so; 0: never, as version 0.5.0
 */
#ifndef FEED_FOR
#define FEED_FOR 3
#endif
#ifndef TIMER
#define TIMER 4
#endif
#ifndef SAVING
#define SAVING 1
#endif
#ifndef WAIT
#define WAIT (FEED_FOR + (SAVING == 2 || (SAVING == 1 && stays_open) -> 2 : 3) * TIMER)
#endif
#ifndef FROM_START
#define FROM_START 1
#endif
#ifndef DRILL_FIRST
#define DRILL_FIRST 1
#endif
#ifndef ARMED_ONLY
#define ARMED_ONLY 1
#endif
#ifndef DISARM_BY_ENTRY
#define DISARM_BY_ENTRY 1
#endif

byte age;                         /* of the last good write, as A counts it */
byte op;                          /* 0 none, else 1 + age of a write in flight */
byte timer = TIMER, waited;
bool looked, dead, committed, op_good;
bool chip_works, drilled, stays_open;
bool armed;                       /* in the journal */
bool bound;                       /* A feeds only after writes */
bool open;                        /* an agent has the device open */

init {
  if :: chip_works = 1 :: skip fi;
  if :: stays_open = 1 :: skip fi;
  do
  :: d_step { chip_works && !armed -> drilled = 1 }
  :: d_step { !dead && !committed && !armed && (drilled || !DRILL_FIRST) -> armed = 1; bound = 1 }
  :: d_step { !dead && !committed && armed -> armed = 0; bound = 0 }
  :: d_step { !dead && !DISARM_BY_ENTRY -> bound = 0 }
  :: d_step { !dead && !op -> op = 1; op_good = !committed }             /* may succeed only if it started before the commit */
  :: d_step { op && op_good && FROM_START -> if :: age > op-1 -> age = op-1 :: else fi; op = 0 }
  :: d_step { op && !FROM_START -> age = 0; op = 0 }                     /* a read, perhaps stale, noticed at its end */
  :: d_step { op -> op = 0 }
  :: d_step { !dead && (age < FEED_FOR || !bound) -> looked = 1 }
  :: d_step { !dead && looked -> looked = 0; open = 1; timer = TIMER }   /* opens or feeds */
  :: d_step { !dead && open -> open = 0; looked = 0; op = 0; age = FEED_FOR;   /* the agent dies */
              timer = (stays_open -> timer : TIMER) }
  :: d_step { !committed -> committed = 1 }
  :: d_step { age = (age < FEED_FOR -> age + 1 : FEED_FOR);              /* one tick */
              op = (op -> (op <= FEED_FOR -> op + 1 : op) : 0);
              waited = (committed && waited < WAIT -> waited + 1 : waited);
              timer = (timer -> timer - 1 : 0); dead = ((timer == 0 && chip_works) || dead);
              assert(!(waited >= WAIT && (armed || !ARMED_ONLY) && !dead)) }
  od
}
