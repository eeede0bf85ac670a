package lifecycle

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
)

// Status is how the lifecycle of a bucket stands.
type Status struct {
	Bucket string `json:"bucket"`
	Rules  int    `json:"rules"`  // that are enabled
	Tiered bool   `json:"tiered"` // passes also look after objects in INTELLIGENT_TIERING
	Active bool   `json:"active"` // the bucket has passes
	Progress
}

// Status tells of the bucket of a name, whichever gateway works on it.
func (w *Worker) Status(ctx context.Context, name string) (*Status, error) {
	b, walk, err := w.open(ctx, name)
	if err != nil {
		return nil, err
	}
	turn, err := walk.rows.Turn(ctx, b.NS(), passJob)
	if err != nil {
		return nil, err
	}
	s := &Status{Bucket: name, Tiered: walk.tiered, Active: wantsPasses(b)}
	for i := range walk.Rules {
		if walk.Rules[i].enabled() {
			s.Rules++
		}
	}
	if s.Progress, err = decodeProgress(turn.State); !s.Active {
		s.Progress = Progress{Last: s.Last}
	}
	return s, err
}

// Ask has a pass begin now, or when the one that runs has ended. That pass is the first whose
// Asked is at least the result. A bucket that has no passes is [store.KindPrecondition].
func (w *Worker) Ask(ctx context.Context, name string) (asked uint64, err error) {
	b, err := w.Buckets.Read(ctx, name)
	if err != nil {
		return 0, err
	}
	if !wantsPasses(b) {
		return 0, &store.Error{
			Op: "run lifecycle", Kind: store.KindPrecondition, Resource: name,
			Hint: "the bucket has no lifecycle rules; add them with `aws s3api put-bucket-lifecycle-configuration`",
		}
	}
	if b, err = w.mark(ctx, b, func(m *marks) { m.Asked++ }); err != nil {
		return 0, err
	}
	m, err := marksOf(b)
	return m.Asked, err
}

// Preview returns what a pass at a time (zero: now) would do with the page behind a cursor, were
// the bucket then as it is now. It changes nothing.
func (w *Worker) Preview(ctx context.Context, name string, at time.Time, from Cursor) (*Page, error) {
	_, walk, err := w.open(ctx, name)
	if err != nil {
		return nil, err
	}
	if at.IsZero() {
		at = w.Now()
	}
	return walk.step(ctx, from, at)
}

func (w *Worker) open(ctx context.Context, name string) (*bucket.Bucket, *walk, error) {
	b, err := w.Buckets.Read(ctx, name)
	if err != nil {
		return nil, nil, err
	}
	walk, err := w.walkOf(b)
	return b, walk, err
}
