package remote

import (
	"context"

	"github.com/cairn-storage/cairn/internal/lru"
	"github.com/cairn-storage/cairn/store"
)

// owners tells whose a blob is. That never changes, so it is asked once, and
// remembered while the blob is used.
type owners struct {
	find  func(context.Context, store.BlobID) (store.Owner, error)
	known lru.Map[store.BlobID, holding] // some 10 MiB at most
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
	has, ok := o.known.Get(blob)
	if !ok {
		owner, err := o.find(ctx, blob)
		if err != nil {
			return err
		}
		has = holding{owner.NS, owner.MemberLen}
		o.known.Put(blob, has)
	}
	if !has.allows(ref, ns) {
		return &store.Error{Op: "get blob", Kind: store.KindDenied, Resource: blob.String(), Hint: "the blob does not belong to this filesystem"}
	}
	return nil
}
