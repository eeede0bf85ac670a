package monitor

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

const (
	// callTime bounds what is asked and written around a job.
	callTime = 15 * time.Second
	// retries is how often in its span a process tries a job that fails, at most.
	retries = 24

	cursorPartition = "turns"
	cursorFormat    = 1
)

// cursor is the row of a job, under its name.
//
// Format 1: u8 format | u64 holder | u64 until | u64 done. Holder and until are a lease,
// which only releases up to 0.3.0 take.
type cursor struct {
	done store.Time // the beginning of the last span for which the job has run
	row  table.Row  // as it was read
}

func (c *cursor) fields(w *wire.Coder) {
	var holder, until uint64
	wire.U64(w, &holder)
	wire.U64(w, &until)
	wire.U64(w, &c.done)
}

// tend runs a job if it is due.
func (s *Service) tend(ctx context.Context, j *job) error {
	now := s.cfg.Now()
	span := now.Truncate(j.every)
	if !j.done.Before(span) || j.resting(now) {
		return nil
	}
	c, due, err := s.readCursor(ctx, j, span)
	if !due {
		return err
	}
	err = j.run(ctx, span)
	if err != nil {
		s.runs.WithLabelValues(j.name, "failed").Inc()
		if ctx.Err() == nil {
			j.failed = s.cfg.Now()
		}
		return err
	}
	s.runs.WithLabelValues(j.name, "done").Inc()
	j.done = span
	return s.moveCursor(ctx, c, span)
}

// resting reports whether the job has failed too recently for another attempt.
func (j *job) resting(now time.Time) bool { return now.Sub(j.failed).Abs() < j.every/retries }

// readCursor returns a job's cursor, and whether the span has work that no process has done.
func (s *Service) readCursor(ctx context.Context, j *job, span time.Time) (c cursor, due bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	c.row.Key = []byte(j.name)
	c.row.Value, err = s.cursors.Get(ctx, cursorPartition, c.row.Key)
	if c.row.Value != nil {
		err = (&wire.Formats{Newest: cursorFormat}).Decode(c.row.Value, c.fields, store.KindCorrupt, "job cursor")
	}
	if err != nil {
		return c, false, err
	}
	if c.done == store.TimeOf(span) {
		j.done = span
		return c, false, nil
	}
	due, err = j.wanted(ctx)
	return c, due, err
}

// moveCursor marks a span as done. Error: [schedule.ErrFenced] if the row has changed since it was read.
func (s *Service) moveCursor(ctx context.Context, c cursor, span time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	c.done = store.TimeOf(span)
	w := wire.NewWriter(cursorFormat)
	c.fields(w)
	next := table.Row{Key: c.row.Key, Value: w.B}
	err := s.cursors.Write(ctx, cursorPartition, table.Batch{If: []table.Row{c.row}, Put: []table.Row{next}})
	if store.Is(err, store.KindConflict) {
		return schedule.ErrFenced
	}
	return err
}
