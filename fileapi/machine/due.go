package machine

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// LifecycleCols has the column with the rules and the pass of a [Lifecycle].
const LifecycleCols store.Cols = 1 << colLifecycle

// splitReapEvery is how often a filesystem that was split is reaped at least, in milliseconds. That
// resolves the intents that a crash has left and no request has met.
const splitReapEvery = 3600_000

type reapDue struct{ At store.Time }

func (d *reapDue) wire(c *wire.Coder) { wire.Uvarint(c, &d.At) }

type askReapDue struct{}

func (*askReapDue) wire(*wire.Coder) {}

func (*askReapDue) read(v view) (wirer, error) {
	f, err := load[fsRec](v, colFS, Root, nil, "filesystem row")
	if err != nil || f == nil || f.ended {
		return &reapDue{}, err
	}
	now, err := v.reapableNow(f)
	if err != nil || now {
		return &reapDue{At: 1}, err
	}
	times, err := v.firstRemovals()
	if v.layout.Split {
		times = append(times, f.reaped+splitReapEvery)
	}
	if err != nil || len(times) == 0 {
		return &reapDue{}, err
	}
	return &reapDue{At: slices.Min(times) + 1}, nil
}

// reapableNow reports whether there is work without a due time. Any session may have fallen silent.
func (v view) reapableNow(f *fsRec) (found bool, err error) {
	err = v.walk(colSession, Root, nil, func(_, _ []byte) (bool, error) {
		found = true
		return true, nil
	})
	if err != nil || found {
		return found, err
	}
	return v.sweepable(f)
}

// firstRemovals returns when the first orphan or stage expires, and when the first entry of the trash does.
func (v view) firstRemovals() (times []store.Time, _ error) {
	s, err := v.snapshots()
	if err != nil || s.replica {
		return nil, err
	}
	trash, err := v.trashTime()
	if err != nil {
		return nil, err
	}
	err = v.eachIndexed(colOrphan, nil, func(suffix, _ []byte) (bool, error) {
		times = append(times, store.Time(suffix64(suffix, 0)))
		return true, nil
	})
	if err != nil {
		return nil, err
	}
	err = v.eachIndexed(colTrash, nil, func(suffix, _ []byte) (bool, error) {
		at := store.Time(suffix64(suffix, 0))
		if !trash.over(at) {
			at += store.Time(trash.keep)
		}
		times = append(times, at)
		return true, nil
	})
	return times, err
}

// ReapDue returns the time from which [Client.Reap] may find work, or 0 if only a change can create
// any. Nodes of release 0.2.0 do not know the query.
func (c *Client) ReapDue(ctx context.Context) (store.Time, error) {
	var due reapDue
	err := c.ask(ctx, Root, queryReapDue, &askReapDue{}, &due)
	return due.At, err
}
