package node

import (
	"context"

	"github.com/cairn-storage/cairn/store"
)

// keyedKeeper is a machine that keeps the blobs of a namespace under one key.
type keyedKeeper interface {
	store.Keeper
	KeptKey() []byte
}

// keepers returns the owners that may keep blobs which no row refers to.
func (n *Node) keepers(ctx context.Context) (owners []store.Owner, err error) {
	if err := n.root.Sync(ctx); err != nil {
		return nil, err
	}
	for ns := range n.root.View().Namespaces() {
		if keeper := n.keeperOf(ns); keeper != nil {
			owners = append(owners, store.Owner{NS: ns, Key: keeper.KeptKey()})
		}
	}
	return owners, nil
}

// keeperOf returns the machine of a namespace if it keeps blobs, and nil otherwise.
func (n *Node) keeperOf(ns store.NS) keyedKeeper {
	for _, m := range n.opts.Machines {
		if keeper, ok := m.(keyedKeeper); ok && m.Kind() == ns.Kind() {
			return keeper
		}
	}
	return nil
}

// kept asks the owner of a blob whether a journal may name it.
func (n *Node) kept(ctx context.Context, owner store.Owner, blob store.BlobID) (bool, error) {
	if n.keeperOf(owner.NS) == nil {
		return false, nil
	}
	return n.rows.Kept(ctx, owner.NS, owner.Key, blob)
}
