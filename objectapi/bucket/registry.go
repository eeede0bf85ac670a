package bucket

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/internal/namescan"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// ReasonSettings refines [store.KindTooLarge]: the settings would exceed their room.
	ReasonSettings = "settings"

	// DefaultRoom is how many bytes the settings of a bucket may have.
	DefaultRoom = 256 << 10
	// maxOpen bounds the bytes of the buckets that are remembered: nobody tells of those deleted
	// elsewhere. Each counts with its settings and openBytes.
	maxOpen, openBytes = 32 << 20, 2 << 10
	// tries is how often a change is made anew because another came in between.
	tries = 32
	page  = 1000
)

// Registry finds and changes buckets. Its methods may be called concurrently. A bucket that is
// not there is [store.KindNotFound], [machine.ReasonBucket].
type Registry struct {
	// Room, if set, returns how many bytes the settings of an owner's buckets may have; 0: [DefaultRoom].
	Room func(ctx context.Context, owner string) (int64, error)

	names store.Names
	rows  *machine.Client // nil: large documents can be neither stored nor read

	mu    sync.RWMutex
	open  map[uint64]*Bucket // the newest generation seen, by id
	bytes int                // of all that was added since open was last empty
}

// NewRegistry returns the buckets among names, which should be a [store.Store].
func NewRegistry(names store.Names) *Registry {
	r := &Registry{names: names, open: map[uint64]*Bucket{}}
	if rows, ok := names.(store.Rows); ok {
		r.rows = machine.NewClient(rows)
	}
	return r
}

// Lookup answers from this node's copy of the names.
func (r *Registry) Lookup(ctx context.Context, name string) (*Bucket, error) {
	return r.remember(r.names.Lookup(ctx, store.NameBucket, name))
}

// Of returns the bucket of an entry, or a later generation of it.
func (r *Registry) Of(n store.Name) (*Bucket, error) { return r.remember(n, nil) }

// Read answers linearizably.
func (r *Registry) Read(ctx context.Context, name string) (*Bucket, error) {
	return r.remember(r.names.ReadName(ctx, store.NameBucket, name))
}

// ErrChanged ends the run of a job, so that the next begins with the bucket as it is now.
var ErrChanged = errors.New("the bucket has changed")

// CheckCurrent reads the bucket again, and returns [ErrChanged] if b is outdated.
func (r *Registry) CheckCurrent(ctx context.Context, b *Bucket) error {
	now, err := r.Read(ctx, b.Name)
	if err == nil && (now.ID != b.ID || now.Gen != b.Gen) {
		return ErrChanged
	}
	return err
}

// Each calls f for every bucket of an owner ("": anyone) in the order of their names, until
// it returns an error.
func (r *Registry) Each(ctx context.Context, owner string, f func(*Bucket) error) error {
	return namescan.Each(ctx, r.names, namescan.Query{Kind: store.NameBucket, Owner: owner, Page: page}, func(n store.Name) error {
		b, err := r.remember(n, nil)
		if err != nil {
			return err
		}
		return f(b)
	})
}

// Update changes the documents of a bucket and returns its new generation. change gets the
// newest one and a copy of its documents, in which it replaces some and reads none; it is called again if
// another change comes in between, and its error ends the update. A bucket that is being
// deleted is [store.KindConflict].
func (r *Registry) Update(ctx context.Context, b *Bucket, change func(now *Bucket, docs *Docs) error) (*Bucket, error) {
	for try := 1; ; try++ {
		n, err := r.changed(ctx, b, change)
		if err != nil {
			return nil, err
		}
		if n.Attrs == nil {
			return r.Read(ctx, b.Name)
		}
		if n, err = r.names.UpdateName(ctx, n); !store.Is(err, store.KindConflict) || try == tries {
			return r.remember(n, err)
		}
	}
}

// changed returns the name of b as change wants it, without attributes if they stay as they are.
func (r *Registry) changed(ctx context.Context, b *Bucket, change func(*Bucket, *Docs) error) (store.Name, error) {
	const op = "change bucket settings"
	n, err := r.names.ReadName(ctx, store.NameBucket, b.Name)
	now, err := r.remember(n, err)
	switch {
	case err != nil:
		return n, err
	case now.ID != b.ID:
		return n, gone(nil)
	case now.Deleting:
		return n, &store.Error{Op: op, Kind: store.KindConflict, Resource: b.Name, Hint: "it is being deleted"}
	}
	docs := now.docs
	if err := change(now, &docs); err != nil {
		return n, err
	}
	if err := r.checkRoom(ctx, now, &docs); err != nil {
		return n, err
	}
	switch attrs, err := r.encode(ctx, now, &docs); {
	case err != nil:
		return n, err
	case len(attrs) > store.MaxNameAttrs:
		return n, noRoom(now, store.MaxNameAttrs)
	case bytes.Equal(attrs, n.Attrs):
		n.Attrs = nil
	default:
		n.Attrs = attrs
	}
	return n, nil
}

// checkRoom lets settings shrink, whatever their size.
func (r *Registry) checkRoom(ctx context.Context, b *Bucket, docs *Docs) (err error) {
	var room int64
	if r.Room != nil {
		if room, err = r.Room(ctx, b.Owner); err != nil {
			return err
		}
	}
	room = cmp.Or(room, DefaultRoom)
	if size := b.size(docs); int64(size) > room && size > b.size(&b.docs) {
		return noRoom(b, room)
	}
	if slices.ContainsFunc(docs[:], func(doc []byte) bool { return len(doc) > machine.MaxSetting }) {
		return noRoom(b, machine.MaxSetting)
	}
	return nil
}

func noRoom(b *Bucket, room int64) error {
	return &store.Error{
		Op: "change bucket settings", Kind: store.KindTooLarge, Reason: ReasonSettings, Resource: b.Name,
		Hint: fmt.Sprintf("The settings of a bucket can have at most %d KiB in total. Use fewer or shorter rules.", room>>10),
	}
}

// remember returns the bucket of a name, the same one for the same generation.
func (r *Registry) remember(n store.Name, err error) (*Bucket, error) {
	if store.Is(err, store.KindNotFound) {
		return nil, gone(err)
	}
	if err != nil {
		return nil, err
	}
	r.mu.RLock()
	b := r.open[n.ID]
	r.mu.RUnlock()
	if b != nil && b.Gen >= n.Gen {
		return b, nil
	}
	older := b
	if b, err = Open(n); err != nil {
		return nil, err
	}
	r.share(b, older)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addLocked(openBytes + len(n.Attrs))
	r.open[n.ID] = b
	return b, nil
}

// addLocked counts what is about to be remembered.
func (r *Registry) addLocked(bytes int) {
	if r.bytes >= maxOpen {
		clear(r.open)
		r.bytes = 0
	}
	r.bytes += bytes
}

func gone(cause error) error {
	return &store.Error{Op: "find bucket", Kind: store.KindNotFound, Reason: machine.ReasonBucket, Err: cause, Hint: "`aws s3 ls` lists the buckets"}
}
