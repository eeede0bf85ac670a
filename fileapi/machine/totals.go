package machine

import (
	"maps"
	"slices"
)

func (u *Usage) add(bytes, inodes int64) {
	u.Bytes += uint64(bytes)
	u.Inodes += uint64(inodes)
}

func (u Usage) larger(o Usage) Usage { return Usage{max(u.Bytes, o.Bytes), max(u.Inodes, o.Inodes)} }

// sane returns 0 for a total that is negative, as one may be without the ledgers.
func (u Usage) sane() Usage {
	return Usage{uint64(max(int64(u.Bytes), 0)), uint64(max(int64(u.Inodes), 0))}
}

// eachDebt calls f for what the ledgers of all ranges owe.
func (v view) eachDebt(f func(*debt) error) error {
	return v.eachLedger(func(_ Ino, l *ledgerRec) error {
		for _, d := range l.debts {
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

// usageBelow returns what is below a directory, with what ledgers owe it.
func (v view) usageBelow(dir *inodeRec) (Usage, error) {
	used := dir.below
	err := v.eachDebt(func(d *debt) (err error) {
		counts := d.dir != 0
		if counts && dir.Ino != Root {
			counts, err = v.dirBelow(d.dir, dir.Ino)
		}
		if counts {
			used.add(d.bytes, d.inodes)
		}
		return err
	})
	return used.sane(), err
}

// addDebts adds what ledgers owe to a page of users that begins at one. Unless it is the last, it ends with its last user.
func (v view) addDebts(page []User, from uint32, last bool) ([]User, error) {
	if v.ranges == nil {
		return page, nil
	}
	users := map[uint32]Space{}
	for _, u := range page {
		users[u.UID] = u.Space
	}
	err := v.eachDebt(func(d *debt) error {
		if d.dir == 0 && d.uid >= from && (last || d.uid <= page[len(page)-1].UID) {
			s := users[d.uid]
			s.Used.add(d.bytes, d.inodes)
			users[d.uid] = s
		}
		return nil
	})
	var out []User
	for _, uid := range slices.Sorted(maps.Keys(users)) {
		if s := users[uid]; s != (Space{}) || !last { // a short page would be taken for the last
			out = append(out, User{uid, Space{s.Used.sane(), s.Limit}})
		}
	}
	return out, err
}
