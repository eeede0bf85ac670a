package fsm

import (
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// splitReapEvery is how often a filesystem that was split is reaped at least, in milliseconds. That
// resolves the intents that a crash has left and no request has met, and removes leftover decisions.
const splitReapEvery = 3600_000

func readReapDue(_ *machine.AskReapDue, v view) (machine.Wirer, error) {
	f, err := load[fsRec](v, machine.ColFS, machine.Root, nil, "filesystem row")
	if err != nil || f == nil || f.ended {
		return &machine.ReapDue{}, err
	}
	now, err := v.reapableNow(f)
	if err != nil || now {
		return &machine.ReapDue{At: 1}, err
	}
	times, err := v.firstRemovals()
	if v.layout.Split {
		times = append(times, f.reaped+splitReapEvery)
	}
	if err != nil || len(times) == 0 {
		return &machine.ReapDue{}, err
	}
	return &machine.ReapDue{At: slices.Min(times) + 1}, nil
}

// reapableNow reports whether there is work without a due time. Any session may have fallen silent.
func (v view) reapableNow(f *fsRec) (found bool, err error) {
	err = v.walk(machine.ColSession, machine.Root, nil, func(_, _ []byte) (bool, error) {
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
	err = v.eachIndexed(machine.ColOrphan, nil, func(suffix, _ []byte) (bool, error) {
		times = append(times, store.Time(suffix64(suffix, 0)))
		return true, nil
	})
	if err != nil {
		return nil, err
	}
	err = v.eachIndexed(machine.ColTrash, nil, func(suffix, _ []byte) (bool, error) {
		at := store.Time(suffix64(suffix, 0))
		if !trash.over(at) {
			at += store.Time(trash.keep)
		}
		times = append(times, at)
		return true, nil
	})
	return times, err
}
