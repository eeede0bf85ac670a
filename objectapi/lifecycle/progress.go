package lifecycle

import (
	"cmp"
	"encoding/json"
	"hash/crc32"
	"time"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/store"
)

// Progress is what the job of a bucket keeps from one run to the next.
//
// Format 1: u8 format | this as JSON.
type Progress struct {
	Next    time.Time `json:"next,omitzero"` // when a pass begins, unless one is asked for sooner
	Running *Pass     `json:"running,omitempty"`
	Last    *Pass     `json:"last,omitempty"`
	// Paused tells that the running pass waits for Next too.
	Paused bool `json:"paused,omitempty"`
	// Digest is that of the settings by which it last ran.
	Digest uint32 `json:"digest,omitempty"`
}

// digest tells the documents that say what a pass does from other ones.
func digest(b *bucket.Bucket) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(b.Doc(bucket.FieldLifecycle)), crc32.IEEETable, b.Doc(bucket.FieldTiering))
}

// schedule reports whether a pass is to run at now, which is then Running. Rules that are new wait
// for midnight unless an operator asks: until then they can be tried by a dry run and taken back.
// A pass that they interrupt goes on where it was, so that daily changes do not keep every pass
// from reaching the last keys.
func (p *Progress) schedule(digest uint32, asked uint64, now time.Time, day calendar.Day) bool {
	if digest != p.Digest || p.Next.IsZero() {
		p.Digest, p.Next, p.Paused = digest, day.Next(now), p.Running != nil
	}
	if next := day.Next(now); p.Next.After(next) { // group time was rewound
		p.Next = next
	}
	var served uint64
	if newest := cmp.Or(p.Running, p.Last); newest != nil {
		served = newest.Asked
	}
	switch due := asked > served || !now.Before(p.Next); {
	case due && p.Running == nil:
		p.Running, p.Next = &Pass{Began: now, Asked: asked}, day.Next(now)
	case due:
		p.Paused = false
	}
	return p.Running != nil && !p.Paused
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
		return p, store.Errorf(store.KindUnknownFormat, op, "format %d was written by a newer version of Cairn", b[0])
	case json.Unmarshal(b[1:], &p) != nil:
		return p, store.Errorf(store.KindCorrupt, op, "the saved progress is corrupt")
	}
	return p, nil
}
