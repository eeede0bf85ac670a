package meta

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/store"
)

// reasonDeleted marks a namespace that the root group's log proves to be gone for good. Nothing else
// is a reason to delete its data.
const reasonDeleted = "namespace"

// absent returns the error for a namespace that this node's map lacks. The root group decides what
// that means, because the map is only a copy.
func (c *Client) absent(ctx context.Context, ns store.NS) error {
	d, err := c.root.Directory(ctx, ns, 0)
	if err != nil {
		return err
	}
	if d.Version != 0 {
		return store.Errorf(store.KindUnavailable, "route", "this node's map does not have namespace %d yet", ns.ID())
	}
	e := &store.Error{Op: "route", Kind: store.KindNotFound, Reason: store.ReasonUnproven, Resource: fmt.Sprintf("namespace %d", ns.ID())}
	if d.Deleted {
		e.Reason = reasonDeleted
	}
	return e
}

// isDeleted reports whether err proves that a namespace was deleted.
func isDeleted(err error) bool {
	return store.Is(err, store.KindNotFound) && store.ReasonOf(err) == reasonDeleted
}

// isAbsent reports whether err says that the root group lacks a namespace, deleted or not.
func isAbsent(err error) bool {
	return isDeleted(err) || store.Is(err, store.KindNotFound) && store.ReasonOf(err) == store.ReasonUnproven
}
