package monitor

import (
	"cmp"
	"context"
	"math/rand/v2"
	"time"

	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

const (
	// lease is how long a turn lasts unless it is renewed. It is less than the minute after which
	// a successor looks again.
	lease = 45 * time.Second
	// callTime bounds what is asked and written around a job.
	callTime = lease / 3
	// retries is how often in its span a job that fails is tried at most.
	retries = 24

	turnsPartition = "turns"
	turnFormat     = 1
)

// turn is the row of a job, under its name.
//
// Format 1: u8 format | u64 holder | u64 until | u64 done.
type turn struct {
	holder uint64     // random, so that no two holders write the same row
	until  store.Time // before which nobody else takes it
	done   store.Time // the beginning of the last span for which the job was

	row table.Row // as it was last read or written
}

func (t *turn) fields(c *wire.Coder) {
	wire.U64(c, &t.holder)
	wire.U64(c, &t.until)
	wire.U64(c, &t.done)
}

// tend runs a job if it is due and this process gets its turn.
func (s *Service) tend(ctx context.Context, j *job) error {
	span := s.cfg.Now().Truncate(j.every)
	if !j.done.Before(span) {
		return nil
	}
	t, err := s.take(ctx, j, span)
	if t == nil {
		return err
	}
	renew := func(ctx context.Context) error { return s.hold(ctx, t, lease) }
	err = schedule.Lease{Length: lease, Every: lease / 3, Renew: renew}.Hold(ctx, func(ctx context.Context) error { return j.run(ctx, span) })
	if err != nil {
		s.runs.WithLabelValues(j.name, "failed").Inc()
		return cmp.Or(err, s.hold(ctx, t, j.every/retries))
	}
	s.runs.WithLabelValues(j.name, "done").Inc()
	j.done, t.done = span, store.TimeOf(span)
	return s.hold(ctx, t, 0)
}

// take returns nil if the job is not due, not wanted, or another's.
func (s *Service) take(ctx context.Context, j *job, span time.Time) (_ *turn, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	t := &turn{row: table.Row{Key: []byte(j.name)}}
	if t.row.Value, err = s.turns.Get(ctx, turnsPartition, t.row.Key); t.row.Value != nil {
		err = (&wire.Formats{Newest: turnFormat}).Decode(t.row.Value, t.fields, store.KindCorrupt, "turn")
	}
	j.leased = s.cfg.Now().Before(t.until.Std())
	if err != nil || j.leased {
		return nil, err
	}
	if t.done == store.TimeOf(span) {
		j.done = span
		return nil, nil
	}
	if wanted, err := j.wanted(ctx); !wanted {
		return nil, err
	}
	t.holder = rand.Uint64()
	switch err := s.hold(ctx, t, lease); {
	case store.Is(err, store.KindConflict):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return t, nil
}

// hold writes a turn that lasts so long from now. If another has, the error is
// [store.KindConflict].
func (s *Service) hold(ctx context.Context, t *turn, d time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	t.until = store.TimeOf(s.cfg.Now().Add(d))
	c := wire.NewWriter(turnFormat)
	t.fields(c)
	next := table.Row{Key: t.row.Key, Value: c.B}
	err := s.turns.Write(ctx, turnsPartition, table.Batch{If: []table.Row{t.row}, Put: []table.Row{next}})
	if err == nil {
		t.row = next
	}
	return err
}
