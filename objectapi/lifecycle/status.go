package lifecycle

import (
	"context"
	"encoding/json"
	"time"

	"cairn/objectapi/bucket"
	"cairn/store"
)

// Progress is what the job of a bucket keeps from one run to the next.
//
// Format 1: u8 format | this as JSON.
type Progress struct {
	Next    time.Time `json:"next,omitzero"` // when a pass begins, unless one is asked for sooner
	Running *Pass     `json:"running,omitempty"`
	Last    *Pass     `json:"last,omitempty"`
}

// Pass is a walk through a bucket that acts.
type Pass struct {
	Began time.Time `json:"began"`
	Ended time.Time `json:"ended,omitzero"`
	// Asked is how many passes had been asked for when it began; see [Worker.Ask].
	Asked  uint64 `json:"asked"`
	Cursor Cursor `json:"cursor,omitzero"`
	Tally
	Failed  int64  `json:"failed"`            // actions, which the next pass tries again
	Failure string `json:"failure,omitempty"` // the last of them
}

// Tally counts what a walk has seen, and what it has done or would do.
type Tally struct {
	Examined int64          `json:"examined"`
	Actions  map[Kind]Count `json:"actions,omitempty"`
}

// Count is a number of actions, and the size of the versions that they are about.
type Count struct {
	Count int64 `json:"count"`
	Bytes int64 `json:"bytes"`
}

// Add counts an action.
func (t *Tally) Add(a *Action) {
	if t.Actions == nil {
		t.Actions = map[Kind]Count{}
	}
	c := t.Actions[a.Kind]
	t.Actions[a.Kind] = Count{c.Count + 1, c.Bytes + a.Bytes}
}

const progressFormat = 1

func (p *Progress) encode() []byte {
	b, _ := json.Marshal(p) // fails only for types that it has not
	return append([]byte{progressFormat}, b...)
}

func decodeProgress(b []byte) (p Progress, err error) {
	const op = "read the progress of lifecycle"
	switch {
	case len(b) == 0:
	case b[0] != progressFormat:
		return p, store.Errorf(store.KindUnknownFormat, op, "format %d is that of a newer version of Cairn", b[0])
	case json.Unmarshal(b[1:], &p) != nil:
		return p, store.Errorf(store.KindCorrupt, op, "it is not what was written")
	}
	return p, nil
}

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
		s.Next, s.Running = time.Time{}, nil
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
			Hint: "the bucket has no rules; give it some with `aws s3api put-bucket-lifecycle-configuration`",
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
