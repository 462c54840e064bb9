/* A host changes its watchdog's terms at any time, as it does when its second link fails or is repaired (docs/watchdog.md). In ticks.
 * An append of A may land without A hearing of it, or never land. The others count from their request, and may be of an older version,
 * which knows nothing of failed links. When they record their proof, A's permission to feed must have ended.
 *   TWO_ENTRIES=0        one entry replaces the terms
 *   BINDING_WHEN_SENT=0  an arming binds A only when it is answered
 *   TIME_FROM_ENTRY=0    the others count the configured time, which is the short one
 *   REACH=1              a proof is given after A has gone from the short time to the long one and back
 */
#ifndef TWO_ENTRIES
#define TWO_ENTRIES 1
#endif
#ifndef BINDING_WHEN_SENT
#define BINDING_WHEN_SENT 1
#endif
#ifndef TIME_FROM_ENTRY
#define TIME_FROM_ENTRY 1
#endif
#ifndef REACH
#define REACH 0
#endif
#define UNARMED 0
#define SHORT 2
#define LONG 4

/* The journal, and the others. */
byte terms = SHORT;
bool requested, proved, was_long;
byte waited;

/* A. */
byte known = SHORT;               /* the terms, as far as it has read */
bool is_sending, has_landed;
byte sent;                        /* the terms in its append */
byte age = LONG;                  /* of its newest write that counts */

#define BOUND (known != UNARMED -> known : (is_sending && BINDING_WHEN_SENT -> sent : UNARMED))
#define FEEDS (BOUND == UNARMED || age < BOUND)
#define MAY_ARM (!is_sending && (known == UNARMED || !TWO_ENTRIES))

init {
  do
  :: d_step { !is_sending && known != UNARMED -> is_sending = 1; sent = UNARMED }
  :: d_step { MAY_ARM -> is_sending = 1; sent = SHORT }
  :: d_step { MAY_ARM -> is_sending = 1; sent = LONG }
  :: d_step { is_sending && !has_landed && !requested -> has_landed = 1; terms = sent; was_long = was_long || sent == LONG }
  :: d_step { is_sending -> known = terms; is_sending = 0; has_landed = 0 }      /* A learns the outcome, however late */
  :: d_step { !requested && !has_landed -> age = 0 }                             /* a write on a head that A has read */

  :: d_step { !requested -> requested = 1 }
  :: d_step { terms != UNARMED && waited >= (TIME_FROM_ENTRY -> terms : SHORT) -> proved = 1 }

  :: d_step { assert(!(proved && FEEDS));
              if :: REACH && proved && was_long && terms == SHORT -> assert(0) :: else fi }
  :: d_step { age = (age < LONG -> age + 1 : LONG); waited = (requested && waited < LONG -> waited + 1 : waited) }   /* one tick */
  od
}
