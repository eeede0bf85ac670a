package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// How much may be read and written of a filesystem in a second is decided here for all nodes
// together. A node lets a little through first and says afterwards how much that was, and is
// told how long the next has to wait. So who stays below the limit waits for nothing, what is
// not used need not be given back, and a node that dies takes with it what it has not said yet.
//
// What is spent is taken at once, into debt if need be, and a debt is paid by the time that
// passes. So all nodes together get what there is, whoever is faster, and over time it is exact.

// The rates of a filesystem that bursts are those of Amazon EFS, in bytes a second for each TiB
// of data.
const (
	leastBase  = 1 << 20
	leastBurst = 100 << 20
	baseOfTiB  = 50 << 20

	// MaxThroughput bounds every rate, in bytes a second.
	MaxThroughput = 1 << 40
	// leastCredits is how many bytes can be saved for bursts by filesystems of up to 1 TiB.
	leastCredits = 21 << 40 / 10
	// maxSaved is a time in which all credits are earned, in milliseconds: they take 26 days.
	maxSaved = 30 * 24 * 3600_000
)

// Meter is what a filesystem has read and written, and may do next. The levels rise with time;
// below zero they are debts, which those have to wait for who come next.
//
// Format 1: u8 format | uvarint when it was true, ms | i64 level | i64 level of small calls |
// i64 credits | uvarint bytes since the filesystem was first limited.
type Meter struct {
	At    store.Time
	level int64 // of all that moves
	small int64 // of small calls, which have half of the rate for themselves
	// Credits are the bytes that can be moved beyond the base rate, then.
	Credits int64
	// Spent counts the bytes that were moved, as far as they are metered.
	Spent uint64
}

func (m *Meter) wire(c *wire.Coder) {
	wire.Uvarint(c, &m.At)
	wire.U64(c, &m.level)
	wire.U64(c, &m.small)
	wire.U64(c, &m.Credits)
	wire.Uvarint(c, &m.Spent)
}

// Rates are what a filesystem may move, in bytes a second.
type Rates struct {
	Sure  uint64 // always
	Burst uint64 // as long as there are credits; the same if it does not burst
	earns uint64 // credits
	saves int64  // of these, at most
}

// RatesOf returns the rates of a filesystem that has so many bytes of data. One with provisioned
// throughput does not burst, and has its base rate if that is higher.
func RatesOf(data, provisioned uint64) Rates {
	data = min(data, 1<<54) // 16 PiB; beyond, MaxThroughput counts
	base := min(max(data>>20*(baseOfTiB>>20), leastBase), MaxThroughput)
	r := Rates{Sure: base, Burst: max(2*base, leastBurst), earns: base, saves: max(int64(data/10*21), leastCredits)}
	if provisioned > 0 {
		r.Sure = max(base, provisioned)
		r.Burst = r.Sure
	}
	return r
}

// Now returns what the filesystem may move at present.
func (r *Rates) Now(credits int64) uint64 {
	if credits > 0 {
		return r.Burst
	}
	return r.Sure
}

// Saved returns the credits that there are at a time, if nothing was spent since.
func (m *Meter) Saved(r *Rates, now store.Time) int64 {
	return min(m.Credits+inTime(r.earns, now-m.At), r.saves)
}

// inTime returns how many bytes a rate makes in a time.
func inTime(rate uint64, ms store.Time) int64 {
	t := uint64(min(max(ms, 0), maxSaved))
	return int64(rate*(t/1000) + rate*(t%1000)/1000)
}

// untilPaid returns how many milliseconds a rate takes to pay the debt of a level.
func untilPaid(level int64, rate uint64) uint64 {
	if level >= 0 {
		return 0
	}
	debt := uint64(-level)
	return debt/rate*1000 + (debt%rate*1000+rate-1)/rate
}

// slack is how much of a second's bytes may be moved at once after a rest.
const slack = 4

// rise brings the levels up to now.
func (m *Meter) rise(r *Rates, now store.Time) {
	m.Credits = m.Saved(r, now)
	m.level = min(m.level+inTime(r.Burst, now-m.At), int64(r.Burst/slack))
	m.small = min(m.small+inTime(r.Sure/2, now-m.At), int64(r.Sure/2/slack))
	m.At = now
}

// Spend says what a node has moved of a filesystem.
type Spend struct {
	Large, Small uint64 // bytes, as far as they are metered, by the size of calls
	Provisioned  uint64 // bytes a second; 0: the filesystem bursts
}

func (x *Spend) wire(c *wire.Coder) {
	wire.Upto(c, &x.Large, MaxThroughput)
	wire.Upto(c, &x.Small, MaxThroughput)
	wire.Upto(c, &x.Provisioned, MaxThroughput)
}

// Allowance is what a node may do next.
type Allowance struct {
	// Large and Small are for how many milliseconds calls must wait. Those that are small have
	// half of the rate for themselves if others want more than there is.
	Large, Small uint64
	Ahead        uint64 // how many bytes may be moved before they have to be spent
}

func (a *Allowance) wire(c *wire.Coder) {
	wire.Uvarint(c, &a.Large)
	wire.Uvarint(c, &a.Small)
	wire.Uvarint(c, &a.Ahead)
}

func (x *Spend) apply(c *change) (wirer, error) {
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	root, err := c.dir(Root)
	if err != nil {
		return nil, err
	}
	r := RatesOf(root.below.sane().Bytes, x.Provisioned)
	m, err := c.meter()
	if err != nil {
		return nil, err
	}
	m.rise(&r, c.at)
	n := int64(x.Large + x.Small)
	m.level, m.small, m.Spent = m.level-n, m.small-int64(x.Small), m.Spent+uint64(n)
	out := &Allowance{Large: untilPaid(m.level, r.Burst), Ahead: r.Burst / slack}
	if x.Provisioned == 0 {
		m.Credits -= n
		out.Large = max(out.Large, untilPaid(m.Credits, r.Sure))
		out.Ahead = min(out.Ahead, uint64(max(m.Credits, int64(r.Sure/slack))))
	}
	out.Small = min(out.Large, untilPaid(m.small, r.Sure/2))
	c.put(colMeter, Root, nil, m)
	return out, nil
}

// meter returns what is known of the filesystem's throughput. One that was never limited has all
// its credits.
func (v view) meter() (*Meter, error) {
	m, err := load[Meter](v, colMeter, Root, nil, "meter row")
	if m == nil {
		m = &Meter{Credits: leastCredits}
	}
	return m, err
}

// Load is what a filesystem has, and has moved.
type Load struct {
	Meter
	Data   uint64 // bytes
	Mounts uint64 // sessions that are not over
}

func (l *Load) wire(c *wire.Coder) {
	l.Meter.wire(c)
	wire.Uvarint(c, &l.Data)
	wire.Uvarint(c, &l.Mounts)
}

type askLoad struct{}

func (*askLoad) wire(*wire.Coder) {}

func (*askLoad) read(v view) (wirer, error) {
	root, err := v.inode(Root)
	if err == nil {
		root.below, err = v.usageBelow(root)
	}
	if err != nil {
		return nil, err
	}
	f, err := load[fsRec](v, colFS, Root, nil, "filesystem row")
	if err != nil {
		return nil, err
	}
	m, err := v.meter()
	if err != nil {
		return nil, err
	}
	return &Load{*m, root.below.Bytes, f.sessions}, nil
}

// Spend says what was moved. The filesystem's limit holds for all who do.
func (c *Client) Spend(ctx context.Context, x *Spend) (*Allowance, error) {
	var a Allowance
	return &a, c.do(ctx, Root, opSpend, x, &a)
}

// Load returns what the filesystem has, and has moved.
func (c *Client) Load(ctx context.Context) (*Load, error) {
	var l Load
	return &l, c.ask(ctx, Root, queryLoad, &askLoad{}, &l)
}
