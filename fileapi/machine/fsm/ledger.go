package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// A change of usage counts in all directories above, and for the owner. Where those rows are in another range, the
// command notes the change in its range's ledger instead, and queries add the ledgers.
//
// Under a limit the rows never count too little. A range adds a credit to them in advance, which is a negative debt,
// and uses that up. A command that finds a limit exceeded takes all credits back before it fails, so limits are exact.

const (
	// maxDebts is how many entries a ledger keeps. The oldest is posted to make room.
	maxDebts = 64
	// maxDebt is the number of bytes at which an entry is posted, because throughput limits follow the root's row.
	maxDebt = 1 << 30
	// A credit is a quarter of what the limits leave, but at most so many bytes and inodes.
	creditBytes, creditInodes = 256 << 20, 4096
)

// debtee is a directory with all above it, or else a user.
type debtee struct {
	dir machine.Ino
	uid uint32
}

// debt is usage that has not been added to its rows.
type debt struct {
	debtee
	bytes, inodes int64
	limit         machine.Usage // see limitsOf; whatever changes it posts all ledgers first
	credited      bool          // the rows were within their limits with the credit
}

// takes reports whether a change of usage can be added to the debt.
func (d *debt) takes(bytes, inodes int64) bool {
	return d.limit == machine.Usage{} || d.credited && (d.limit.Bytes == 0 || d.bytes+bytes <= 0) && (d.limit.Inodes == 0 || d.inodes+inodes <= 0)
}

// ledgerRec is the debts of a range, the oldest first.
//
// Format 1: u8 format | uvarint debts, each uvarint directory, user, varint bytes, inodes, uvarint their limits, u8 credited.
type ledgerRec struct {
	debts   []*debt
	changed bool // not stored
}

func (r *ledgerRec) Wire(c *wire.Coder) {
	wire.List(c, &r.debts, maxDebts, func(p **debt) {
		d := cmp.Or(*p, &debt{})
		wire.Uvarint(c, &d.dir)
		wire.Uvarint(c, &d.uid)
		wire.Varint(c, &d.bytes)
		wire.Varint(c, &d.inodes)
		d.limit.Wire(c)
		c.Bool(&d.credited)
		*p = d
	})
}

// debtTo returns the ledger's entry for a directory or user, or nil if the row is in this range.
func (c *change) debtTo(to debtee) (*debt, error) {
	if c.local(cmp.Or(to.dir, machine.Root)) {
		return nil, nil
	}
	if c.ledger == nil {
		r, err := load[ledgerRec](c.view, machine.ColLedger, machine.InoOf(c.ranges.RangeKey()), nil, "ledger row")
		if err != nil {
			return nil, err
		}
		c.ledger = cmp.Or(r, &ledgerRec{})
	}
	if i := slices.IndexFunc(c.ledger.debts, func(d *debt) bool { return d.debtee == to }); i >= 0 {
		return c.ledger.debts[i], nil
	}
	limit, err := c.limitsOf(to)
	d := &debt{debtee: to, limit: limit}
	c.ledger.debts, c.ledger.changed = append(c.ledger.debts, d), true
	return d, err
}

// eachTotal calls f for the rows in which a change of usage counts, in whatever range.
func (c *change) eachTotal(to debtee, f func(used *machine.Usage, limit machine.Usage, changed *bool)) error {
	if to.dir == 0 {
		u, err := c.owner(to.uid)
		if err == nil {
			f(&u.used, u.limit, &u.changed)
		}
		return err
	}
	for at := to.dir; ; {
		d, err := c.dir(at)
		if err != nil {
			return err
		}
		if f(&d.Below, d.Limit, &d.changed); at == machine.Root {
			return nil
		}
		at = d.Parent
	}
}

// limitsOf returns the largest limits that apply to a directory or user. A field is 0 if none of its kind does.
func (c *change) limitsOf(to debtee) (most machine.Usage, err error) {
	err = c.eachTotal(to, func(_ *machine.Usage, limit machine.Usage, _ *bool) { most = most.Larger(limit) })
	return most, err
}

// owe notes a change of usage in the ledger, unless the row is in this range.
func (c *change) owe(to debtee, bytes, inodes int64) (noted bool, err error) {
	d, err := c.debtTo(to)
	if d == nil || err != nil {
		return false, err
	}
	takes := d.takes(bytes, inodes)
	d.bytes, d.inodes, c.ledger.changed = d.bytes+bytes, d.inodes+inodes, true
	if takes {
		return true, nil
	}
	return true, c.renewCredit(d)
}

// renewCredit posts a debt together with a new credit.
func (c *change) renewCredit(d *debt) error {
	bytes, inodes := int64(math.MaxInt64), int64(math.MaxInt64)
	left := func(limit, used uint64, debt int64) int64 {
		if limit == 0 {
			return math.MaxInt64
		}
		return int64(min(limit, math.MaxInt64/2)) - int64(used) - debt
	}
	err := c.eachTotal(d.debtee, func(used *machine.Usage, limit machine.Usage, _ *bool) {
		bytes, inodes = min(bytes, left(limit.Bytes, used.Bytes, d.bytes)), min(inodes, left(limit.Inodes, used.Inodes, d.inodes))
	})
	if err != nil {
		return err
	}
	d.credited, bytes, inodes = min(bytes, inodes) >= 0, min(bytes/4, creditBytes), min(inodes/4, creditInodes)
	if !d.credited || d.limit.Bytes == 0 {
		bytes = 0
	}
	if !d.credited || d.limit.Inodes == 0 {
		inodes = 0
	}
	d.bytes, d.inodes = d.bytes+bytes, d.inodes+inodes
	err = c.post(d)
	d.bytes, d.inodes = -bytes, -inodes
	return err
}

// post adds debts to their rows, and clears them. What a directory that has gone was owed counts at the root, as all that it had.
func (c *change) post(debts ...*debt) error {
	for _, d := range debts {
		if d.bytes == 0 && d.inodes == 0 {
			continue
		}
		add := func(used *machine.Usage, _ machine.Usage, changed *bool) {
			used.Add(d.bytes, d.inodes)
			*changed = true
		}
		err := c.eachTotal(d.debtee, add)
		if store.ReasonOf(err) == machine.ReasonStale {
			err = c.eachTotal(debtee{dir: machine.Root}, add)
		}
		if err != nil {
			return err
		}
		d.bytes, d.inodes = 0, 0
	}
	return nil
}

// settleLedger stores the ledger, after the command's own charges.
func (c *change) settleLedger() error {
	l := c.ledger
	if l == nil || !l.changed {
		return nil
	}
	extra := max(len(l.debts)-maxDebts, 0)
	for i, d := range l.debts {
		if i < extra || max(d.bytes, -d.bytes) >= maxDebt {
			if err := c.post(d); err != nil {
				return err
			}
		}
	}
	l.debts = l.debts[extra:]
	c.put(machine.ColLedger, machine.InoOf(c.ranges.RangeKey()), nil, l)
	return nil
}

// eachLedger calls f for the stored ledgers of all ranges. A snapshot has none.
func (v view) eachLedger(f func(key machine.Ino, l *ledgerRec) error) error {
	if _, past := v.rd.(*moment); past || v.ranges == nil {
		return nil
	}
	it, err := v.rd.Iter(machine.ColLedger, nil, nil)
	if err != nil {
		return err
	}
	for err == nil && it.Next() {
		var l *ledgerRec // read again, because the command may have removed it
		if l, err = load[ledgerRec](v, machine.ColLedger, machine.InoOf(it.Key()), nil, "ledger row"); l != nil && err == nil {
			err = f(machine.InoOf(it.Key()), l)
		}
	}
	return cmp.Or(err, it.Close())
}

// postLedgers posts and removes all ledgers.
func (c *change) postLedgers() error {
	own := c.ledger
	err := c.eachLedger(func(key machine.Ino, l *ledgerRec) error {
		if c.delete(machine.ColLedger, key, nil); own != nil && key == machine.InoOf(c.ranges.RangeKey()) {
			return nil
		}
		return c.post(l.debts...)
	})
	if c.ledger = nil; err != nil || own == nil {
		return err
	}
	return c.post(own.debts...)
}

// postAll is postLedgers as if it were the command before. This one must not have changed an inode or a ledger yet.
func (c *change) postAll() error {
	if c.ranges == nil {
		return nil
	}
	before := newChange(c.view, c.tx, c.at)
	if err := before.postLedgers(); err != nil {
		return err
	}
	c.inodes, c.owners, c.ledger = nil, nil, nil
	_, err := before.commit()
	return err
}

// postBeforeMove posts all ledgers if a directory comes under other limits by a move between two directories.
func (c *change) postBeforeMove(a, b machine.Ino) error {
	probe := newChange(c.view, c.tx, c.at)
	here, err := probe.limitsOf(debtee{dir: a})
	there, err2 := probe.limitsOf(debtee{dir: b})
	if err != nil || err2 != nil || here == there {
		return nil // the command finds the error again
	}
	return c.postAll()
}

// postBeforeRename is postBeforeMove if the rename moves a directory.
func (c *change) postBeforeRename(x *machine.Rename) error {
	if c.ranges == nil || x.Dir == x.ToDir {
		return nil
	}
	e, err := c.entry(x.Dir, x.Name)
	if err != nil || e == nil || e.Typ != machine.TypeDir && !x.Exchange {
		return err
	}
	return c.postBeforeMove(x.Dir, x.ToDir)
}
