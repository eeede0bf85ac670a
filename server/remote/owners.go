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
	now, old map[store.BlobID]holding // old is forgotten when now is full
}

// holding is whose a blob is.
type holding struct {
	ns        store.NS
	memberLen uint32 // of a member of a pack
}

// allows reports whether ns may read all of ref: behind a member are the bytes of others.
func (h holding) allows(ref store.Ref, ns store.NS) bool {
	return h.ns == ns && (!ref.Blob.IsMember() || ref.Len <= h.memberLen)
}

// check refuses a blob that was not written for ns.
func (o *owners) check(ctx context.Context, ref store.Ref, ns store.NS) error {
	blob := ref.Blob
	has, ok := o.known(blob)
	if !ok {
		owner, err := o.find(ctx, blob)
		if err != nil {
			return err
		}
		has = holding{owner.NS, owner.MemberLen}
		o.know(blob, has)
	}
	if !has.allows(ref, ns) {
		return &store.Error{Op: "get blob", Kind: store.KindDenied, Resource: blob.String(), Hint: "the blob does not belong to this filesystem"}
	}
	return nil
}

func (o *owners) known(blob store.BlobID) (holding, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if h, ok := o.now[blob]; ok {
		return h, true
	}
	h, ok := o.old[blob]
	if ok {
		o.keepLocked(blob, h)
	}
	return h, ok
}

func (o *owners) know(blob store.BlobID, h holding) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.keepLocked(blob, h)
}

func (o *owners) keepLocked(blob store.BlobID, h holding) {
	if o.now == nil || len(o.now) >= keptOwners {
		o.now, o.old = map[store.BlobID]holding{}, o.now
	}
	o.now[blob] = h
}
