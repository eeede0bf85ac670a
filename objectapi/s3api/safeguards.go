package s3api

import (
	"context"
	"sync"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

// Safeguards are conditions for which S3 has no headers. A caller in this process passes them in the
// context of its requests. They can only make a request fail.
type Safeguards struct {
	KeepNull *machine.KeepNull
	Pin      *Pin
}

type safeguardsKey struct{}

// WithSafeguards returns a context whose requests have the safeguards.
func WithSafeguards(ctx context.Context, s Safeguards) context.Context {
	return context.WithValue(ctx, safeguardsKey{}, s)
}

// SafeguardsOf returns what [WithSafeguards] was given.
func SafeguardsOf(ctx context.Context) Safeguards {
	s, _ := ctx.Value(safeguardsKey{}).(Safeguards)
	return s
}

// Pin ties requests to an object as the first of them reads it. Once a client has replaced the object
// or changed its attributes, reading or deleting it fails with PreconditionFailed.
type Pin struct {
	Bucket, Key string

	once  sync.Once
	first uint64
}

func (p *Pin) check(rec *machine.Record) error {
	encryption, err := sse.Describe(rec.Encryption)
	if err != nil {
		return err
	}
	// Placement, access tiers, replication and rewrapping change without a client, and do not count.
	r := machine.Record{Meta: rec.Meta, Version: rec.Version}
	r.Class = 0
	r.Tiering = nil
	r.Replication = ""
	r.Encryption = []byte(encryption.KeyID)
	now := r.Stamp()
	p.once.Do(func() { p.first = now })
	if now != p.first {
		return s3err.New(s3err.PreconditionFailed)
	}
	return nil
}

// pinned are the objects of the bucket that a [Pin] names.
type pinned struct {
	Objects
	pin *Pin
}

func (p pinned) Get(ctx context.Context, ns store.NS, key string, w machine.Window) (*machine.Object, error) {
	obj, err := p.Objects.Get(ctx, ns, key, w)
	continues := w.Version != machine.VersionID{} // with a version that was checked
	if err != nil || key != p.pin.Key || continues {
		return obj, err
	}
	if err := p.pin.check(&obj.Record); err != nil {
		return nil, err
	}
	return obj, nil
}

// Delete has the command require the very record that was checked.
func (p pinned) Delete(ctx context.Context, ns store.NS, key string, r machine.Removal) (machine.Deleted, error) {
	for try := 1; ; try++ {
		obj, err := p.Get(ctx, ns, key, machine.Window{Of: r.Of})
		if err != nil {
			return machine.Deleted{}, err
		}
		r.Stamp = obj.Stamp()
		done, err := p.Objects.Delete(ctx, ns, key, r)
		if store.ReasonOf(err) != machine.ReasonChanged || try == updateTries {
			return done, err
		}
	}
}
