/* Rule 21: two VM names and two disks. People apply any file in which no two VMs share a disk: so they rename a VM, take that back, or
 * hand a running VM's disk to the other. A process keeps the disk that it was started with until it ends, and the journal holds that disk
 * for it until the VM is released.
 */
#include "rules.pml"

#define NO_DISK 0

byte configured[2];  /* the disk of each name; NO_DISK: the name is not in the file */
byte writes[2];      /* the world: the disk of its process */
byte kept[2];        /* the journal: the disk of a process that was started under an older file */
bool owned[2];

#define other (1 - v)
#define holds(x, d) (owned[x] && (configured[x] == d || (ONE_WRITER_FOR_EACH_DISK && kept[x] == d)))

inline configure(d) {
  kept[v] = (writes[v] != NO_DISK && kept[v] == NO_DISK -> configured[v] : kept[v]);
  configured[v] = d
}

proctype name(byte v) {
end:
  do
  :: d_step { configure(NO_DISK) }
  :: d_step { configured[other] != 1 -> configure(1) }
  :: d_step { configured[other] != 2 -> configure(2) }
  :: d_step { !writes[v] && !kept[v] && configured[v] && !holds(other, configured[v]) -> owned[v] = 1; writes[v] = configured[v];
              assert(writes[0] != writes[1]) }
  :: d_step { writes[v] = NO_DISK }
  :: d_step { !writes[v] -> owned[v] = 0; kept[v] = NO_DISK }
  od
}

init { atomic { run name(0); run name(1) } }
