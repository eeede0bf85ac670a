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
// command notes the change as pending usage of its range instead, and queries add that.
//
// Under a limit the rows never count too little. A range adds a credit to them in advance, which is a negative delta,
// and uses that up. A command that finds a limit exceeded takes all credits back before it fails, so limits are exact.

const (
	// maxDeltas is how many deltas a range keeps. The oldest is posted to make room.
	maxDeltas = 64
	// maxDelta is the number of bytes at which an entry is posted, because throughput limits follow the root's row.
	maxDelta = 1 << 30
	// A credit is a quarter of what the limits leave, but at most so many bytes and inodes.
	creditBytes, creditInodes = 256 << 20, 4096
)

// usageScope is a directory with all above it, or else a user.
type usageScope struct {
	dir machine.Ino
	uid uint32
}

// usageDelta is usage that has not been added to its rows.
type usageDelta struct {
	usageScope
	bytes, inodes int64
	limit         machine.Usage // see limitsOf; whatever changes it posts all pending usage first
	credited      bool          // the rows were within their limits with the credit
}

// takes reports whether a change of usage can be added to the delta.
func (d *usageDelta) takes(bytes, inodes int64) bool {
	return d.limit == machine.Usage{} || d.credited && (d.limit.Bytes == 0 || d.bytes+bytes <= 0) && (d.limit.Inodes == 0 || d.inodes+inodes <= 0)
}

// pendingUsageRec is the deltas of a range, the oldest first.
//
// Format 1: u8 format | uvarint deltas, each uvarint directory, user, varint bytes, inodes, uvarint their limits, u8 credited.
type pendingUsageRec struct {
	deltas  []*usageDelta
	changed bool // not stored
}

func (r *pendingUsageRec) Wire(c *wire.Coder) {
	wire.List(c, &r.deltas, maxDeltas, func(p **usageDelta) {
		d := cmp.Or(*p, &usageDelta{})
		wire.Uvarint(c, &d.dir)
		wire.Uvarint(c, &d.uid)
		wire.Varint(c, &d.bytes)
		wire.Varint(c, &d.inodes)
		d.limit.Wire(c)
		c.Bool(&d.credited)
		*p = d
	})
}

// deltaOf returns the pending delta for a directory or user, or nil if the row is in this range.
func (c *change) deltaOf(to usageScope) (*usageDelta, error) {
	if c.local(cmp.Or(to.dir, machine.Root)) {
		return nil, nil
	}
	if c.pending == nil {
		r, err := load[pendingUsageRec](c.view, machine.ColPendingUsage, machine.InoOf(c.ranges.RangeKey()), nil, "pending usage row")
		if err != nil {
			return nil, err
		}
		c.pending = cmp.Or(r, &pendingUsageRec{})
	}
	if i := slices.IndexFunc(c.pending.deltas, func(d *usageDelta) bool { return d.usageScope == to }); i >= 0 {
		return c.pending.deltas[i], nil
	}
	limit, err := c.limitsOf(to)
	d := &usageDelta{usageScope: to, limit: limit}
	c.pending.deltas = append(c.pending.deltas, d)
	c.pending.changed = true
	return d, err
}

// eachTotal calls f for the rows in which a change of usage counts, in whatever range.
func (c *change) eachTotal(to usageScope, f func(used *machine.Usage, limit machine.Usage, changed *bool)) error {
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
func (c *change) limitsOf(to usageScope) (most machine.Usage, err error) {
	err = c.eachTotal(to, func(_ *machine.Usage, limit machine.Usage, _ *bool) { most = most.Larger(limit) })
	return most, err
}

// addPending notes a change of usage as pending, unless the row is in this range.
func (c *change) addPending(to usageScope, bytes, inodes int64) (noted bool, err error) {
	d, err := c.deltaOf(to)
	if d == nil || err != nil {
		return false, err
	}
	takes := d.takes(bytes, inodes)
	d.bytes += bytes
	d.inodes += inodes
	c.pending.changed = true
	if takes {
		return true, nil
	}
	return true, c.renewCredit(d)
}

// renewCredit posts a delta together with a new credit.
func (c *change) renewCredit(d *usageDelta) error {
	bytes, inodes := int64(math.MaxInt64), int64(math.MaxInt64)
	left := func(limit, used uint64, delta int64) int64 {
		if limit == 0 {
			return math.MaxInt64
		}
		return int64(min(limit, math.MaxInt64/2)) - int64(used) - delta
	}
	err := c.eachTotal(d.usageScope, func(used *machine.Usage, limit machine.Usage, _ *bool) {
		bytes, inodes = min(bytes, left(limit.Bytes, used.Bytes, d.bytes)), min(inodes, left(limit.Inodes, used.Inodes, d.inodes))
	})
	if err != nil {
		return err
	}
	d.credited = min(bytes, inodes) >= 0
	bytes = min(bytes/4, creditBytes)
	inodes = min(inodes/4, creditInodes)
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

// post adds deltas to their rows, and clears them. Those of a removed directory are added to the root directory.
func (c *change) post(deltas ...*usageDelta) error {
	for _, d := range deltas {
		if d.bytes == 0 && d.inodes == 0 {
			continue
		}
		add := func(used *machine.Usage, _ machine.Usage, changed *bool) {
			used.Add(d.bytes, d.inodes)
			*changed = true
		}
		err := c.eachTotal(d.usageScope, add)
		if store.ReasonOf(err) == machine.ReasonStale {
			err = c.eachTotal(usageScope{dir: machine.Root}, add)
		}
		if err != nil {
			return err
		}
		d.bytes, d.inodes = 0, 0
	}
	return nil
}

// settlePendingUsage stores the pending usage, after the command's own charges.
func (c *change) settlePendingUsage() error {
	l := c.pending
	if l == nil || !l.changed {
		return nil
	}
	extra := max(len(l.deltas)-maxDeltas, 0)
	for i, d := range l.deltas {
		if i < extra || max(d.bytes, -d.bytes) >= maxDelta {
			if err := c.post(d); err != nil {
				return err
			}
		}
	}
	l.deltas = l.deltas[extra:]
	c.put(machine.ColPendingUsage, machine.InoOf(c.ranges.RangeKey()), nil, l)
	return nil
}

// eachPendingUsage calls f for the stored pending usage of all ranges. A snapshot has none.
func (v view) eachPendingUsage(f func(key machine.Ino, l *pendingUsageRec) error) error {
	if _, past := v.rd.(*moment); past || v.ranges == nil {
		return nil
	}
	it, err := v.rd.Iter(machine.ColPendingUsage, nil, nil)
	if err != nil {
		return err
	}
	for err == nil && it.Next() {
		var l *pendingUsageRec // read again, because the command may have removed it
		l, err = load[pendingUsageRec](v, machine.ColPendingUsage, machine.InoOf(it.Key()), nil, "pending usage row")
		if l != nil && err == nil {
			err = f(machine.InoOf(it.Key()), l)
		}
	}
	return cmp.Or(err, it.Close())
}

// postPendingUsage posts and removes all pending usage.
func (c *change) postPendingUsage() error {
	own := c.pending
	err := c.eachPendingUsage(func(key machine.Ino, l *pendingUsageRec) error {
		if c.delete(machine.ColPendingUsage, key, nil); own != nil && key == machine.InoOf(c.ranges.RangeKey()) {
			return nil
		}
		return c.post(l.deltas...)
	})
	c.pending = nil
	if err != nil || own == nil {
		return err
	}
	return c.post(own.deltas...)
}

// postAll is postPendingUsage as if it were the command before. This one must not have changed an inode or pending usage yet.
func (c *change) postAll() error {
	if c.ranges == nil {
		return nil
	}
	before := newChange(c.view, c.tx, c.at)
	if err := before.postPendingUsage(); err != nil {
		return err
	}
	c.inodes = nil
	c.owners = nil
	c.pending = nil
	_, err := before.commit()
	return err
}

// postBeforeMove posts all pending usage if a directory comes under other limits by a move between two directories.
func (c *change) postBeforeMove(a, b machine.Ino) error {
	probe := newChange(c.view, c.tx, c.at)
	here, err := probe.limitsOf(usageScope{dir: a})
	there, err2 := probe.limitsOf(usageScope{dir: b})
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
