package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// The rates of a filesystem that bursts are those of Amazon EFS, in bytes a second for each TiB
// of data.
const (
	LeastBase  = 1 << 20
	LeastBurst = 100 << 20
	baseOfTiB  = 50 << 20

	// MaxThroughput bounds every rate, in bytes a second.
	MaxThroughput = 1 << 40
	// LeastCredits is how many bytes can be saved for bursts by filesystems of up to 1 TiB.
	LeastCredits = 21 << 40 / 10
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
	Level int64 // of all that moves
	Small int64 // of small calls, which have half of the rate for themselves
	// Credits are the bytes that can be moved beyond the base rate, then.
	Credits int64
	// Spent counts the bytes that were moved, as far as they are metered.
	Spent uint64
}

func (m *Meter) Wire(c *wire.Coder) {
	wire.Uvarint(c, &m.At)
	wire.U64(c, &m.Level)
	wire.U64(c, &m.Small)
	wire.U64(c, &m.Credits)
	wire.Uvarint(c, &m.Spent)
}

// Rates are what a filesystem may move, in bytes a second.
type Rates struct {
	Sure  uint64 // always
	Burst uint64 // as long as there are credits; the same if it does not burst
	earns uint64 // credits
	Saves int64  // of these, at most
}

// RatesOf returns the rates of a filesystem that has so many bytes of data. One with provisioned
// throughput does not burst, and has its base rate if that is higher.
func RatesOf(data, provisioned uint64) Rates {
	data = min(data, 1<<54) // 16 PiB; beyond, MaxThroughput counts
	base := min(max(data>>20*(baseOfTiB>>20), LeastBase), MaxThroughput)
	r := Rates{Sure: base, Burst: max(2*base, LeastBurst), earns: base, Saves: max(int64(data/10*21), LeastCredits)}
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
	return min(m.Credits+inTime(r.earns, now-m.At), r.Saves)
}

// inTime returns how many bytes a rate makes in a time.
func inTime(rate uint64, ms store.Time) int64 {
	t := uint64(min(max(ms, 0), maxSaved))
	return int64(rate*(t/1000) + rate*(t%1000)/1000)
}

// Slack is how much of a second's bytes may be moved at once after a rest.
const Slack = 4

// Rise brings the levels up to now.
func (m *Meter) Rise(r *Rates, now store.Time) {
	m.Credits = m.Saved(r, now)
	m.Level = min(m.Level+inTime(r.Burst, now-m.At), int64(r.Burst/Slack))
	m.Small = min(m.Small+inTime(r.Sure/2, now-m.At), int64(r.Sure/2/Slack))
	m.At = now
}

// Spend says what a node has moved of a filesystem.
type Spend struct {
	Large, Small uint64 // bytes, as far as they are metered, by the size of calls
	Provisioned  uint64 // bytes a second; 0: the filesystem bursts
}

func (x *Spend) Wire(c *wire.Coder) {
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

func (a *Allowance) Wire(c *wire.Coder) {
	wire.Uvarint(c, &a.Large)
	wire.Uvarint(c, &a.Small)
	wire.Uvarint(c, &a.Ahead)
}

// Load is what a filesystem has, and has moved.
type Load struct {
	Meter
	Data   uint64 // bytes
	Mounts uint64 // sessions that are not over
}

func (l *Load) Wire(c *wire.Coder) {
	l.Meter.Wire(c)
	wire.Uvarint(c, &l.Data)
	wire.Uvarint(c, &l.Mounts)
}

type AskLoad struct{}

func (*AskLoad) Wire(*wire.Coder) {}

// Spend says what was moved. The filesystem's limit holds for all who do.
func (c *Client) Spend(ctx context.Context, x *Spend) (*Allowance, error) {
	var a Allowance
	return &a, c.Do(ctx, Root, OpSpend, x, &a)
}

// Load returns what the filesystem has, and has moved.
func (c *Client) Load(ctx context.Context) (*Load, error) {
	var l Load
	return &l, c.ask(ctx, Root, QueryLoad, &AskLoad{}, &l)
}
