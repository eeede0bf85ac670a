package catalog

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Replication is that of a filesystem to its replica.
type Replication struct {
	To      string // the replica's id
	Created store.Time
	Ending  bool // the replica is becoming a filesystem of its own
}

// Replicate has a filesystem copied all the time to another one of its owner's, which is made if
// nobody has the name, and else must be as it was made. It may be repeated. The replica of an
// encrypted filesystem has a data key of its own, which the same key of package kms wraps.
func (c *Catalog) Replicate(ctx context.Context, keys *kms.Service, f *Filesystem, name string) (*Filesystem, error) {
	s, err := f.Settings()
	if err != nil {
		return nil, err
	}
	if of, err := c.Rows(f).Replica(ctx); err != nil || of.Of != 0 {
		return nil, refusal(err, f, "it is a replica itself; replicate the original, or end its replication first")
	}
	if name == f.Name {
		return nil, refusal(nil, f, "it cannot be its own replica; choose another name")
	}
	if r := s.Replication; r != nil {
		to, err := c.Find(ctx, r.To)
		if err == nil && to.Name == name && !r.Ending {
			return to, nil
		}
		return nil, refusal(absent(err), f, "it is replicated to "+r.To+"; end that first")
	}
	to, err := c.replicaOf(ctx, keys, f, name)
	if err != nil {
		return nil, err
	}
	if err := c.Rows(to).MakeReplica(ctx, &machine.MakeReplica{Of: f.NS}); err != nil {
		return nil, err
	}
	if err := c.Rows(f).Follow(ctx, &machine.Follow{}); err != nil {
		return nil, err
	}
	return to, c.Change(ctx, f, func(s *Settings) error {
		if s.Replication != nil && s.Replication.To != to.ID() {
			return refusal(nil, f, "it is replicated to "+s.Replication.To+"; end both replications, and start a new one")
		}
		s.Replication = &Replication{To: to.ID(), Created: store.TimeOf(c.now())}
		return nil
	})
}

// replicaOf returns the filesystem that has the name, which is made if nobody has it, and is
// encrypted if f is.
func (c *Catalog) replicaOf(ctx context.Context, keys *kms.Service, f *Filesystem, name string) (*Filesystem, error) {
	of, err := f.Settings()
	if err != nil {
		return nil, err
	}
	s := &Settings{}
	if of.Encryption != nil {
		// The cluster copies, and the replica's key has another context: so the caller is asked here.
		if err := keys.Permit(ctx, of.Encryption.KeyID, use(f.Name, "Decrypt")); err != nil {
			return nil, err
		}
		if s.Encryption, err = NewEncryption(ctx, keys, f.Owner, name, of.Encryption.KeyID); err != nil {
			return nil, err
		}
	}
	to, _, err := c.Create(ctx, name, f.Owner, s)
	if err != nil {
		return nil, err
	}
	s, err = to.Settings()
	if err != nil || s.Encryption != nil && of.Encryption == nil {
		return nil, refusal(err, f, "it is not encrypted and "+name+" is; choose another name")
	}
	return to, nil
}

func refusal(err error, f *Filesystem, hint string) error {
	if err != nil {
		return err
	}
	return &store.Error{Op: "replicate filesystem", Kind: store.KindConflict, Reason: machine.ReasonReplica, Resource: fmt.Sprintf("%q", f.Name), Hint: hint}
}

// Replicated returns the two filesystems of a replication that one of them belongs to, and how
// far it is; nil if there is none. Of the two, the one that is gone is nil.
func (c *Catalog) Replicated(ctx context.Context, f *Filesystem) (from, to *Filesystem, r *machine.Replica, err error) {
	s, err := f.Settings()
	if err != nil {
		return nil, nil, nil, err
	}
	if s.Replication != nil {
		if to, err = c.Find(ctx, s.Replication.To); err != nil {
			return f, nil, &machine.Replica{}, absent(err)
		}
		r, err = c.Rows(to).Replica(ctx)
		return f, to, r, err
	}
	r, err = c.Rows(f).Replica(ctx)
	if err != nil || r.Of == 0 {
		return nil, nil, nil, absent(err)
	}
	from, err = c.Find(ctx, (&Filesystem{NS: r.Of}).ID())
	if err != nil {
		return nil, f, r, absent(err)
	}
	s, err = from.Settings()
	if err == nil && s.Replication != nil && s.Replication.To != f.ID() { // this one was never completed
		from = nil
	}
	return from, f, r, err
}

// absent drops the error of what is not there.
func absent(err error) error {
	if store.Is(err, store.KindNotFound) {
		return nil
	}
	return err
}

// EndReplication makes the replica a filesystem of its own, as it is seen. f is the original or
// the replica. It may be repeated, and if it is broken off, goes on by itself.
func (c *Catalog) EndReplication(ctx context.Context, f *Filesystem) error {
	from, to, r, err := c.Replicated(ctx, f)
	if err == nil && r == nil {
		err = &store.Error{Op: "end replication", Kind: store.KindNotFound, Reason: machine.ReasonReplica, Resource: fmt.Sprintf("%q", f.Name), Hint: "it has no replica and is not a replica"}
	}
	if err != nil {
		return err
	}
	if err := c.noted(ctx, from, to, func(s *Settings) { s.Replication.Ending = true }); err != nil {
		return err
	}
	if err := c.sever(ctx, from, to); err != nil {
		return err
	}
	return c.noted(ctx, from, to, func(s *Settings) { s.Replication = nil })
}

// noted changes what the original says of its replication, if it is there and says anything.
func (c *Catalog) noted(ctx context.Context, from, to *Filesystem, f func(*Settings)) error {
	if from == nil || from.Deleting {
		return nil
	}
	return absent(c.Change(ctx, from, func(s *Settings) error {
		r := s.Replication
		if r != nil && to != nil && r.To != to.ID() {
			return refusal(nil, from, "its replication was ended, and another one begun since")
		}
		if r != nil {
			f(s)
		}
		return nil
	}))
}

// sever ends a replication in the rows of both filesystems, of which either may be gone.
func (c *Catalog) sever(ctx context.Context, from, to *Filesystem) error {
	if from != nil {
		if err := absent(c.Rows(from).Follow(ctx, &machine.Follow{Stop: true})); err != nil {
			return err
		}
	}
	if to == nil {
		return nil
	}
	return absent(c.Rows(to).Release(ctx))
}
