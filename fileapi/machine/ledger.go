package machine

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// A change of usage counts in all directories above, and for the owner. Where those rows are in another range, the
// command notes the change in its range's ledger instead, and queries add the ledgers. An entry exists only while no
// limit applies to it, so limits stay exact: setting one first posts all ledgers. So does a snapshot.

const (
	// maxDebts is how many entries a ledger keeps. The oldest is posted to make room.
	maxDebts = 64
	// maxDebt is the number of bytes at which an entry is posted, because throughput limits follow the root's row.
	maxDebt = 1 << 30
)

// debtee is a directory with all above it, or else a user.
type debtee struct {
	dir Ino
	uid uint32
}

// debt is usage that has not been added to its rows.
type debt struct {
	debtee
	bytes, inodes int64
}

// ledgerRec is the debts of a range, the oldest first.
//
// Format 1: u8 format | uvarint debts, each uvarint directory, user, varint bytes, inodes.
type ledgerRec struct {
	debts   []*debt
	changed bool // not stored
}

func (r *ledgerRec) wire(c *wire.Coder) {
	wire.List(c, &r.debts, maxDebts, func(d **debt) {
		if c.Reading {
			*d = &debt{}
		}
		wire.Uvarint(c, &(*d).dir)
		wire.Uvarint(c, &(*d).uid)
		wire.Varint(c, &(*d).bytes)
		wire.Varint(c, &(*d).inodes)
	})
}

func (u *Usage) add(bytes, inodes int64) {
	u.Bytes += uint64(bytes)
	u.Inodes += uint64(inodes)
}

// debtTo returns the ledger's entry for a directory or user in another range. It is nil if the row is in this range,
// or if a limit applies.
func (c *change) debtTo(to debtee) (*debt, error) {
	if c.posting || c.local(cmp.Or(to.dir, Root)) {
		return nil, nil
	}
	if c.ledger == nil {
		r, err := load[ledgerRec](c.view, colLedger, inoOf(c.ranges.RangeKey()), nil, "ledger row")
		if err != nil {
			return nil, err
		}
		c.ledger = cmp.Or(r, &ledgerRec{})
	}
	if i := slices.IndexFunc(c.ledger.debts, func(d *debt) bool { return d.debtee == to }); i >= 0 {
		return c.ledger.debts[i], nil
	}
	if limited, err := c.limits(to); err != nil || limited {
		return nil, err
	}
	d := &debt{debtee: to}
	c.ledger.debts, c.ledger.changed = append(c.ledger.debts, d), true
	return d, nil
}

// limits reports whether a limit applies to a directory or user.
func (c *change) limits(to debtee) (bool, error) {
	if to.dir == 0 {
		u, err := c.user(to.uid)
		return u.limit != Usage{}, err
	}
	for at := to.dir; ; {
		d, err := c.dir(at)
		if err != nil || d.limit != (Usage{}) || at == Root {
			return err == nil && d.limit != Usage{}, err
		}
		at = d.Parent
	}
}

// owe notes a change of usage in the ledger, and reports whether it could.
func (c *change) owe(to debtee, bytes, inodes int64) (bool, error) {
	d, err := c.debtTo(to)
	if d != nil {
		d.bytes, d.inodes, c.ledger.changed = d.bytes+bytes, d.inodes+inodes, true
	}
	return d != nil, err
}

// settleLedger stores the ledger, after the command's own charges.
func (c *change) settleLedger() error {
	l := c.ledger
	if l == nil || !l.changed {
		return nil
	}
	extra := max(len(l.debts)-maxDebts, 0)
	due := slices.Clone(l.debts[:extra])
	l.debts = l.debts[extra:]
	for i, d := range l.debts {
		if max(d.bytes, -d.bytes) >= maxDebt {
			due, l.debts[i] = append(due, d), &debt{debtee: d.debtee}
		}
	}
	if err := c.post(due); err != nil {
		return err
	}
	c.put(colLedger, inoOf(c.ranges.RangeKey()), nil, l)
	return nil
}

// post adds debts to their rows. What a directory that has gone was owed counts at the root, as all that it had.
func (c *change) post(debts []*debt) error {
	c.posting, c.charges, c.users = true, nil, nil
	for _, d := range debts {
		if d.bytes == 0 && d.inodes == 0 {
			continue
		}
		if d.dir == 0 {
			c.chargeUser(d.uid, d.bytes, d.inodes)
			continue
		}
		switch _, err := c.dir(d.dir); {
		case store.ReasonOf(err) == ReasonStale:
			c.charge(Root, d.bytes, d.inodes)
		case err != nil:
			return err
		default:
			c.charge(d.dir, d.bytes, d.inodes)
		}
	}
	err := cmp.Or(c.settle(), c.settleUsers())
	c.charges, c.users = nil, nil
	return err
}

// debts returns those of all ledgers, and the keys of these. A snapshot has none.
func (v view) debts() (all []*debt, keys []Ino, err error) {
	if _, past := v.rd.(*moment); past || v.ranges == nil {
		return nil, nil, nil
	}
	it, err := v.rd.Iter(colLedger, nil, nil)
	if err != nil {
		return nil, nil, err
	}
	for err == nil && it.Next() {
		var r ledgerRec
		err = decodeRow(it.Value(), &r, "ledger row")
		all, keys = append(all, r.debts...), append(keys, inoOf(it.Key()))
	}
	return all, keys, cmp.Or(err, it.Close())
}

// postAll posts and removes all ledgers. The command must not have changed an inode or a ledger yet.
func (c *change) postAll() error {
	all, keys, err := c.debts()
	if err != nil || len(keys) == 0 {
		return err
	}
	first := newChange(c.view, c.tx, c.at)
	for _, key := range keys {
		first.delete(colLedger, key, nil)
	}
	if err := first.post(all); err != nil {
		return err
	}
	c.inodes, c.ledger = nil, nil
	_, err = first.commit()
	return err
}

// postBeforeMove posts all ledgers if a directory is about to come under a limit, by a move from one directory
// to another or back.
func (c *change) postBeforeMove(a, b Ino) error {
	probe := newChange(c.view, c.tx, c.at)
	here, err := probe.limits(debtee{dir: a})
	there, err2 := probe.limits(debtee{dir: b})
	if err != nil || err2 != nil || here == there {
		return nil // the command finds the error again
	}
	return c.postAll()
}

// postBeforeRename is postBeforeMove if the rename moves a directory.
func (c *change) postBeforeRename(x *Rename) error {
	if c.ranges == nil || x.Dir == x.ToDir {
		return nil
	}
	e, err := c.entry(x.Dir, x.Name)
	if err != nil || e == nil || e.typ != TypeDir && !x.Exchange {
		return err
	}
	return c.postBeforeMove(x.Dir, x.ToDir)
}

// usageBelow returns what is below a directory, with what ledgers owe it.
func (v view) usageBelow(d *inodeRec) (Usage, error) {
	used := d.below
	all, _, err := v.debts()
	for _, x := range all {
		counts := x.dir != 0 && (x.bytes != 0 || x.inodes != 0)
		if counts && d.Ino != Root && err == nil {
			counts, err = v.dirBelow(x.dir, d.Ino)
		}
		if counts {
			used.add(x.bytes, x.inodes)
		}
	}
	return used.sane(), err
}

// sane returns 0 for a total that is negative, as one may be that was read while a ledger was posted.
func (u Usage) sane() Usage {
	return Usage{uint64(max(int64(u.Bytes), 0)), uint64(max(int64(u.Inodes), 0))}
}

// addDebts adds what ledgers owe to a page of users that begins at one. Unless it is the last, it ends with its last user.
func (v view) addDebts(page []User, from uint32, last bool) ([]User, error) {
	all, _, err := v.debts()
	if err != nil || len(all) == 0 {
		return page, err
	}
	users := map[uint32]Space{}
	for _, u := range page {
		users[u.UID] = u.Space
	}
	for _, d := range all {
		if d.dir == 0 && d.uid >= from && (last || d.uid <= page[len(page)-1].UID) {
			s := users[d.uid]
			s.Used.add(d.bytes, d.inodes)
			users[d.uid] = s
		}
	}
	var out []User
	for _, uid := range slices.Sorted(maps.Keys(users)) {
		if s := users[uid]; s != (Space{}) || !last { // a short page would be taken for the last
			out = append(out, User{uid, Space{s.Used.sane(), s.Limit}})
		}
	}
	return out, nil
}
