package catalog

import (
	"context"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// The modes of a filesystem's throughput, as the EFS API calls them.
const (
	Elastic     = "elastic"     // as much as there is
	Bursting    = "bursting"    // by what is stored, and more for a while
	Provisioned = "provisioned" // as much as was asked for
)

// Throughput says how much mounts may read and write in a second, all together. The zero value
// is elastic.
type Throughput struct {
	Mode string `json:",omitempty"`
	// MiBps is what is provisioned, in MiB a second.
	MiBps float64 `json:",omitempty"`
	// Lowered is when the mode was last changed, or less provisioned.
	Lowered store.Time `json:",omitempty"`
}

const (
	maxMiBps = machine.MaxThroughput >> 20
	// lowerEvery is how often a filesystem's owner may change the mode, or provision less.
	lowerEvery = 24 * time.Hour
)

// ReasonSoon is the reason of [store.KindConflict] for a change that comes too soon after another.
const ReasonSoon = "soon"

// Limited reports whether there is a limit.
func (t Throughput) Limited() bool { return t.Mode == Bursting || t.Mode == Provisioned }

// Name returns the mode.
func (t Throughput) Name() string {
	if t.Mode == "" {
		return Elastic
	}
	return t.Mode
}

// Provisioned returns what is provisioned in bytes a second; 0: nothing.
func (t Throughput) Provisioned() uint64 { return uint64(t.MiBps * (1 << 20)) }

// With returns the throughput with another mode, or another rate in MiB a second. What is empty
// stays.
func (t Throughput) With(mode string, rate float64) (Throughput, error) {
	if mode != "" {
		t.Mode = mode
	}
	if rate != 0 || t.Mode != Provisioned {
		t.MiBps = rate
	}
	hint := ""
	switch {
	case t.Name() != Elastic && !t.Limited():
		hint = "the mode must be elastic, bursting or provisioned"
	case t.Mode == Provisioned && !(t.MiBps >= 1 && t.MiBps <= maxMiBps):
		hint = fmt.Sprintf("provision 1 to %d MiB/s", maxMiBps)
	case t.Mode != Provisioned && t.MiBps != 0:
		hint = "a throughput in MiB/s can be set only in provisioned mode"
	}
	if hint != "" {
		return t, &store.Error{Op: "set throughput", Kind: store.KindInvalid, Resource: fmt.Sprintf("%.20q, %v MiB/s", t.Name(), t.MiBps), Hint: hint}
	}
	if t.Mode == Elastic {
		t.Mode = ""
	}
	return t, nil
}

// SetThroughput changes a filesystem's throughput, as [Throughput.With] does. Running mounts heed
// it at once. An owner may change the mode, or provision less, once in 24 hours; sooner, the error
// is [ReasonSoon]. Those who run the cluster always may.
func (c *Catalog) SetThroughput(ctx context.Context, fs *Filesystem, mode string, rate float64, owner bool) error {
	return c.Change(ctx, fs, func(s *Settings) error {
		is := s.Throughput
		to, err := is.With(mode, rate)
		if err != nil {
			return err
		}
		if s.MaxIO && !to.Limited() {
			return &store.Error{Op: "set throughput", Kind: store.KindInvalid, Resource: fs.ID(), Hint: "the performance mode maxIO cannot be combined with elastic throughput; use provisioned throughput"}
		}
		if to.Mode != is.Mode || to.MiBps < is.MiBps {
			if next := is.Lowered.Std().Add(lowerEvery); owner && c.now().Before(next) {
				return &store.Error{
					Op: "set throughput", Kind: store.KindConflict, Reason: ReasonSoon, Resource: fs.ID(),
					Hint: "the mode can be changed, or provisioned throughput reduced, only once in 24 hours; try again after " + next.Format(time.RFC3339),
				}
			}
			to.Lowered = store.TimeOf(c.now())
		}
		s.Throughput = to
		return nil
	})
}

// Load is what a filesystem has and how fast it may be, at present.
type Load struct {
	Throughput
	Data   uint64 // bytes
	Mounts uint64
	// The rest is only of one that is limited.

	Rate uint64 // bytes a second that may be written, and three times as many read
	// Credits are the bytes that may be moved beyond the base rate, of a filesystem that bursts,
	// and Lasts how long they do if it moves as much as it may.
	Credits uint64
	Lasts   time.Duration
	Spent   uint64 // bytes since it was first limited, as far as they are metered
}

// Load returns what a filesystem has and how fast it may be. It costs one question.
func (c *Catalog) Load(ctx context.Context, f *Filesystem) (*Load, error) {
	s, err := f.Settings()
	if err != nil {
		return nil, err
	}
	m, err := c.Rows(f).Load(ctx)
	if err != nil {
		return nil, err
	}
	l := &Load{Throughput: s.Throughput, Data: m.Data, Mounts: m.Mounts}
	if !l.Limited() {
		return l, nil
	}
	r := machine.RatesOf(m.Data, l.Provisioned())
	saved := m.Saved(&r, store.TimeOf(c.now()))
	l.Rate, l.Spent = r.Now(saved), m.Spent
	if l.Mode == Bursting {
		l.Credits = uint64(max(saved, 0))
		l.Lasts = time.Duration(l.Credits/(r.Burst-r.Sure)) * time.Second
	}
	return l, nil
}
