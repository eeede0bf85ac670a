package s3api

import (
	"context"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// updateTries is how often a guarded update is decided anew because the object has changed.
const updateTries = 8

// guarded are the objects of a bucket for a caller whose rights may depend on the object: on
// its owner, its ACL or its tags. The decision is made of the very record that is returned or
// changed, so no replacement in between gives him an object that he may not have.
type guarded struct {
	Objects
	subject subject
	actions []string
}

// admit returns what the caller is told of a read that gave rec or failed.
func (g guarded) admit(key string, rec *machine.Record, failed error) error {
	s := g.subject
	s.key, s.later = key, false
	switch {
	case failed == nil:
		return s.is(rec).require(g.actions...)
	case store.Is(failed, store.KindNotFound):
		s.read, s.missing = true, failed
		return s.refusal(s.q.denied())
	case store.Is(failed, store.KindInvalid): // such as a part that the object does not have
		if err := s.require(g.actions...); err != nil {
			return err
		}
	}
	return failed
}

func (g guarded) Get(ctx context.Context, ns store.NS, key string, w machine.Window) (*machine.Object, error) {
	obj, err := g.Objects.Get(ctx, ns, key, w)
	if w.Version != (machine.VersionID{}) { // it goes on with a version that was admitted
		return obj, err
	}
	var rec *machine.Record
	if err == nil {
		rec = &obj.Record
	}
	if err := g.admit(key, rec, err); err != nil {
		return nil, err
	}
	return obj, nil
}

func (g guarded) ObjectParts(ctx context.Context, ns store.NS, key string, of machine.VersionID, after, limit int) (*machine.Record, []machine.Part, bool, error) {
	rec, parts, more, err := g.Objects.ObjectParts(ctx, ns, key, of, after, limit)
	if err := g.admit(key, rec, err); err != nil {
		return nil, nil, false, err
	}
	return rec, parts, more, nil
}

func (g guarded) Update(ctx context.Context, ns store.NS, key string, u *machine.Update) (*machine.Record, error) {
	if u.Stamp != 0 { // of a record that was admitted
		return g.Objects.Update(ctx, ns, key, u)
	}
	for try := 1; ; try++ {
		obj, err := g.Get(ctx, ns, key, machine.Window{Of: u.Of})
		if err != nil {
			return nil, err
		}
		pinned := *u
		pinned.Stamp = obj.Stamp()
		rec, err := g.Objects.Update(ctx, ns, key, &pinned)
		if store.ReasonOf(err) != machine.ReasonChanged || try == updateTries {
			return rec, err
		}
	}
}
