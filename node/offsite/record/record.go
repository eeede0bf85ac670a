// Package record is what a cluster remembers of its off-site backup: one entry of the name registry,
// with the status and the lease of the node that works on the target. A restored cluster has a
// second entry with its [Keys]. No off-site restore needs either.
package record

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/store"
)

const (
	entryName = "state"
	format    = 1
)

// Record is stored as a format byte and JSON.
type Record struct {
	client.OffsiteStatus
	// Place identifies the target and the folder that the rest is about.
	Place string `json:"place"`
	// Points are the IDs of the kept points. They guard against a listing that omits one.
	Points []string `json:"points,omitempty"`
	// Taken is the time of the last point, complete or not, and Swept that of the last sweep.
	Taken time.Time `json:"taken,omitzero"`
	Swept time.Time `json:"swept,omitzero"`
	// Failed is when the last run failed.
	Failed time.Time `json:"failed,omitzero"`
	// Garbage says that points have expired since the last sweep.
	Garbage  bool   `json:"garbage,omitempty"`
	Damage   Damage `json:"damage,omitzero"`
	FullRead Cursor `json:"full_read,omitzero"`
	// Suspicions counts the reports of damage without marks. A full read settles only those before its start.
	Suspicions int `json:"suspicions,omitempty"`
	// InUse has the points that are being read, with the time until which they do not expire.
	InUse map[string]time.Time `json:"in_use,omitempty"`
	// Unaccepted has the namespaces of [client.OffsiteStatus.Dropped], with their descriptions.
	Unaccepted map[uint64]string `json:"unaccepted,omitempty"`
	Lease      Lease             `json:"lease,omitzero"`
}

// Damage asks the next run to write new bases, which replace the missing and the marked objects.
type Damage struct {
	Reports int `json:"reports"` // since the last such run
	// Unmarked says that there may be damage without a mark. No point is complete until one was read whole.
	Unmarked bool `json:"unmarked,omitempty"`
}

// ReportDamage adds a finding.
func (r *Record) ReportDamage(unmarked bool) {
	r.Damage.Reports++
	if unmarked {
		r.Damage.Unmarked = true
		r.Suspicions++
		r.FullRead = Cursor{} // it may be among the objects that were read
	}
}

// ReadAll notes that a full read has ended, which began when the record was before.
func (r *Record) ReadAll(before *Record) {
	r.FullRead = Cursor{}
	if r.Suspicions == before.Suspicions {
		r.Damage.Unmarked = false
	}
}

// Cursor is how far the cluster's own read of all objects has come. It is zero if none is unfinished.
type Cursor struct {
	Began       time.Time `json:"began"`
	Point       time.Time `json:"point"`       // of the point with which it began; later blobs are unread
	Directories int       `json:"directories"` // of blobs
}

// Lease gives one task at a time the right to change the target.
type Lease struct {
	Node  string    `json:"node"`
	Task  string    `json:"task"`
	Until time.Time `json:"until"`
}

// Of returns the record in a view, or an empty one.
func Of(view *root.View) (*Record, error) {
	entry, _ := view.Name(store.NameOffsite, entryName)
	return decode(entry.Attrs)
}

func decode(b []byte) (*Record, error) {
	r := &Record{}
	switch {
	case len(b) == 0:
		return r, nil
	case b[0] != format:
		return r, &store.Error{Op: "read the state of the off-site backup", Kind: store.KindUnknownFormat, Hint: "upgrade this node"}
	}
	return r, json.Unmarshal(b[1:], r)
}

// Update changes the record by compare-and-swap, and returns it. change may be called several times.
func Update(ctx context.Context, names store.Names, change func(*Record) error) (*Record, error) {
	for {
		entry, err := names.ReadName(ctx, store.NameOffsite, entryName)
		if store.Is(err, store.KindNotFound) {
			entry = store.Name{Kind: store.NameOffsite, Name: entryName}
		} else if err != nil {
			return nil, err
		}
		r, err := decode(entry.Attrs)
		if err != nil {
			return nil, err
		}
		if err := change(r); err != nil {
			return nil, err
		}
		text, err := json.Marshal(r)
		if err != nil {
			return nil, err
		}
		entry.Attrs = append([]byte{format}, text...)
		err = names.CommitNames(ctx, store.NameChange{Op: store.NamePut, Name: entry})
		if !store.Is(err, store.KindConflict) {
			return r, err
		}
	}
}

// Status returns the record as the cluster's status shows it.
func (r *Record) Status(now time.Time) client.OffsiteStatus {
	s := r.OffsiteStatus
	s.Dropped = slices.Sorted(maps.Values(r.Unaccepted))
	if now.After(r.Lease.Until) {
		s.Running = nil
	}
	return s
}
