package fsm

import (
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// eachDelta calls f for the pending usage of all ranges.
func (v view) eachDelta(f func(*usageDelta) error) error {
	return v.eachPendingUsage(func(_ machine.Ino, l *pendingUsageRec) error {
		for _, d := range l.deltas {
			if d.bytes == 0 && d.inodes == 0 {
				continue
			}
			if err := f(d); err != nil {
				return err
			}
		}
		return nil
	})
}

// usageBelow returns what is below a directory, with its pending usage.
func (v view) usageBelow(dir *machine.InodeRec) (machine.Usage, error) {
	used := dir.Below
	err := v.eachDelta(func(d *usageDelta) (err error) {
		counts := d.dir != 0
		if counts && dir.Ino != machine.Root {
			counts, err = v.dirBelow(d.dir, dir.Ino)
		}
		if counts {
			used.Add(d.bytes, d.inodes)
		}
		return err
	})
	return used.Sane(), err
}

// addDeltas adds pending usage to a page of users that begins at one. Unless it is the last, it ends with its last user.
func (v view) addDeltas(page []machine.User, from uint32, last bool) ([]machine.User, error) {
	if v.ranges == nil {
		return page, nil
	}
	users := map[uint32]machine.Space{}
	for _, u := range page {
		users[u.UID] = u.Space
	}
	err := v.eachDelta(func(d *usageDelta) error {
		if d.dir == 0 && d.uid >= from && (last || d.uid <= page[len(page)-1].UID) {
			s := users[d.uid]
			s.Used.Add(d.bytes, d.inodes)
			users[d.uid] = s
		}
		return nil
	})
	var out []machine.User
	for _, uid := range slices.Sorted(maps.Keys(users)) {
		if s := users[uid]; s != (machine.Space{}) || !last { // a short page would be taken for the last
			out = append(out, machine.User{UID: uid, Space: machine.Space{Used: s.Used.Sane(), Limit: s.Limit}})
		}
	}
	return out, err
}
