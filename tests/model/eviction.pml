/* Rule 24: an NFS client has the same name in each boot of its host. It is evicted only between the proof and the order to power on.
 * An operator's hand at the power button is outside this model: for that the code also needs a recent reading.
 */
#include "rules.pml"

bool power = 1, mounted = 1;  /* the world */
bool proven, ordered_on;      /* the journal */

active proctype site() {
end:
    do
    :: atomic { power -> power = 0; mounted = 0 }
    :: atomic { !power && !ordered_on -> proven = 1 }
    :: atomic { proven -> ordered_on = 1 }
    :: atomic { !power && (ordered_on || !proven) -> power = 1 }
    :: atomic { power -> mounted = 1 }
    :: atomic { mounted && ordered_on -> proven = 0; ordered_on = 0 }  /* it joins */
    :: atomic { proven && (!ordered_on || !EVICT_ONLY_WHILE_OFF) -> assert(!mounted) }
    od
}
