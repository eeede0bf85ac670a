package capacity

import "github.com/cairn-storage/cairn/store"

// Read is a [store.Blobs.Reading] that can name its blobs. It begins wide: it keeps
// every blob that loses its last reference from then on. A wide read that lasts
// therefore stops a full cluster from reclaiming anything.
type Read interface {
	// Narrow says that the read needs only these blobs and those of the previous
	// Narrow, which may still be in flight. When space is short, others are deleted.
	Narrow(blobs []store.BlobID)
	// Widen keeps all blobs again. Call it before looking up more metadata.
	Widen()
	// Done ends the read. Further calls of any method do nothing.
	Done()
}

// Reader is implemented by stores whose reads can be narrowed.
type Reader interface {
	BeginRead() Read
}

// Engine is all that this package asks of a store.
type Engine interface {
	Meter
	Reader
}

// BeginRead begins a read. If the store is no [Reader], the read stays wide.
func BeginRead(b store.Blobs) Read {
	if r, ok := b.(Reader); ok {
		return r.BeginRead()
	}
	return wideRead(b.Reading())
}

type wideRead func()

func (wideRead) Narrow([]store.BlobID) {}
func (wideRead) Widen()                {}
func (done wideRead) Done()            { done() }

// ReasonDeleted marks the [store.KindNotFound] of a blob that is known to have been
// deleted. A reader that did not keep it looks its location up again.
const ReasonDeleted = "deleted"
