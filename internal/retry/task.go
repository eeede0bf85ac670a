package retry

import (
	"time"

	"github.com/cairn-storage/cairn/store"
)

// Task reports the attempts of one loop. The zero value reports nothing. It may be copied, and
// used concurrently.
type Task struct {
	to   store.Retries
	work store.Work
}

// Track returns the task of a loop, which must call [Task.Done] when it ends. to may be nil.
func Track(to store.Retries, kind, resource string) Task {
	return Task{to, store.Work{Kind: kind, Resource: resource}}
}

// Note records the result of an attempt. nil means progress.
func (t Task) Note(err error) { t.NoteSince(time.Time{}, err) }

// NoteSince is like [Task.Note] for a loop that knows when it last made progress.
func (t Task) NoteSince(since time.Time, err error) {
	switch {
	case t.to == nil:
	case err == nil:
		t.to.Clear(t.work)
	default:
		t.to.Failed(t.work, since, err)
	}
}

// Done forgets the failures, because the work has ended or is no longer this loop's.
func (t Task) Done() { t.Note(nil) }

// Tasks reports the rounds of a loop whose resources come and go. It is not safe for concurrent use.
type Tasks struct {
	to      store.Retries
	kind    string
	failing map[string]error
}

// TrackEach is like [Track] for a loop that works on several resources.
func TrackEach(to store.Retries, kind string) *Tasks { return &Tasks{to: to, kind: kind} }

// Note records the results of a round, by resource, and forgets the resources that it leaves out.
// It keeps the map.
func (t *Tasks) Note(round map[string]error) {
	for resource := range t.failing {
		if round[resource] == nil {
			Track(t.to, t.kind, resource).Done()
		}
	}
	for resource, err := range round {
		if err != nil {
			Track(t.to, t.kind, resource).Note(err)
		}
	}
	t.failing = round
}

// Done forgets all failures.
func (t *Tasks) Done() { t.Note(nil) }
