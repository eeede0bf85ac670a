package mirror

import "slices"

// SetDrained names the UUIDs that the identity tells a restore to do without. Their pointers revoke
// nothing. While the identity is being changed, pass its old and its new list; otherwise one list twice.
func (m *FS) SetDrained(before, after []string) {
	m.changes.Lock()
	defer m.changes.Unlock()
	m.drainedBefore = before
	m.drainedAfter = after
}

// MarkDrained returns a copy of disks in which those with the UUIDs count for no revocation.
func MarkDrained(disks []Disk, uuids []string) []Disk {
	disks = slices.Clone(disks)
	for i, d := range disks {
		disks[i].drained = slices.Contains(uuids, d.UUID)
	}
	return disks
}

// mark marks the disks that hang, and those that a restore may do without.
func (m *FS) mark(disks []Disk) []Disk {
	return MarkDrained(m.MarkHung(disks), slices.Concat(m.drainedBefore, m.drainedAfter))
}

// quorum returns how many disks must store the revocation of a generation.
func (m *FS) quorum(g *generation) int {
	total := 0
	for _, uuid := range g.told {
		if !slices.Contains(m.drainedBefore, uuid) || !slices.Contains(m.drainedAfter, uuid) {
			total++
		}
	}
	return revocationQuorum(total)
}
