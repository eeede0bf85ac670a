package lifecycle

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/tiering"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxNoting is how many reads are being noted at a time. A further one is lost, and the
	// object's next read makes up for it.
	maxNoting = 4096
	noteTime  = time.Minute
	// tries is how often a version's state is changed anew because something came in between.
	tries = 8
)

// read names a version that was read.
type read struct {
	bucket  uint64
	key     string
	version machine.VersionID
}

// NoteRead has the read of a version noted that is monitored and in that state, if it is the first
// of the day. It does not wait for that.
func (w *Worker) NoteRead(b *bucket.Bucket, key string, rec *machine.Record, state tiering.State) {
	now := w.Now()
	if _, news := state.Read(rec, now, w.Pace.Day); !news {
		return
	}
	r := read{b.ID, key, rec.Version}
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.noting[r] || w.life.Err() != nil:
	case len(w.noting) == maxNoting:
		w.reads.WithLabelValues("lost").Inc()
	default:
		w.noting[r] = true
		w.running.Go(func() { w.note(b, r, now) })
	}
}

func (w *Worker) note(b *bucket.Bucket, r read, now time.Time) {
	ctx, cancel := context.WithTimeout(w.life, noteTime)
	defer cancel()
	result := "noted"
	if err := patiently(func() error { return w.noteOnce(ctx, b, r, now) }); err != nil && !store.Is(err, store.KindNotFound) {
		result = "lost"
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.noting, r)
	w.reads.WithLabelValues(result).Inc()
}

func (w *Worker) noteOnce(ctx context.Context, b *bucket.Bucket, r read, now time.Time) error {
	rows, err := w.Rows(b, machine.Cause{})
	if err != nil {
		return err
	}
	rec, state, err := stateOf(ctx, rows, b.NS(), r.key, r.version)
	if err != nil {
		return err
	}
	state, news := state.Read(rec, now, w.Pace.Day)
	if !news {
		return nil
	}
	// The object may be older than the marks are.
	if err := w.ExpectTiered(ctx, b); err != nil {
		return err
	}
	_, err = rows.Update(ctx, b.NS(), r.key, &machine.Update{
		Of: r.version, Stamp: rec.Stamp(), Set: machine.AttrTiering, Meta: machine.Meta{Tiering: state.Encode()},
	})
	return err
}

func stateOf(ctx context.Context, rows *machine.Client, ns store.NS, key string, v machine.VersionID) (*machine.Record, tiering.State, error) {
	obj, err := rows.Get(ctx, ns, key, machine.Window{Of: v})
	if err != nil {
		return nil, tiering.State{}, err
	}
	state, err := tiering.Parse(obj.Tiering)
	return &obj.Record, state, err
}

// patiently repeats a compare-and-swap that something else has overtaken.
func patiently(f func() error) (err error) {
	for range tries {
		if err = f(); !store.Is(err, store.KindConflict) {
			break
		}
	}
	return err
}
