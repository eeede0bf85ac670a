package remote

import (
	"context"
	"sync"

	"github.com/cairn-storage/cairn/store"
)

// keptOwners bounds what is remembered of blobs: twice as many, some 10 MiB.
const keptOwners = 1 << 17

// owners tells whose a blob is. That never changes, so it is asked once, and
// remembered while the blob is used.
type owners struct {
	find func(context.Context, store.BlobID) (store.Owner, error)

	mu       sync.Mutex
	now, old map[store.BlobID]store.NS // old is forgotten when now is full
}

// check refuses a blob that was not written for ns.
func (o *owners) check(ctx context.Context, blob store.BlobID, ns store.NS) error {
	has, ok := o.known(blob)
	if !ok {
		owner, err := o.find(ctx, blob)
		if err != nil {
			return err
		}
		has = owner.NS
		o.know(blob, has)
	}
	if has != ns {
		return &store.Error{Op: "get blob", Kind: store.KindDenied, Resource: blob.String(), Hint: "the blob does not belong to this filesystem"}
	}
	return nil
}

func (o *owners) known(blob store.BlobID) (store.NS, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if ns, ok := o.now[blob]; ok {
		return ns, true
	}
	ns, ok := o.old[blob]
	if ok {
		o.keepLocked(blob, ns)
	}
	return ns, ok
}

func (o *owners) know(blob store.BlobID, ns store.NS) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.keepLocked(blob, ns)
}

func (o *owners) keepLocked(blob store.BlobID, ns store.NS) {
	if o.now == nil || len(o.now) >= keptOwners {
		o.now, o.old = map[store.BlobID]store.NS{}, o.now
	}
	o.now[blob] = ns
}
