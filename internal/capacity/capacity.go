// Package capacity is what services may ask of a store about free space: how much
// can still be written, the use of the disks' reserve, and reads that do not hold up
// the reclaiming of space. All of it is optional: the functions here do the
// conservative thing with a store that does not implement it. Package node/space
// explains how the figures are measured.
package capacity

import (
	"context"

	"github.com/cairn-storage/cairn/store"
)

// Space is how much a cluster can still store, in bytes of payload.
type Space struct {
	// Known is false if there is no figure: nothing was measured yet, or writes are
	// impossible for another reason than space.
	Known bool
	// Writable can be written now, in the standard class.
	Writable uint64
	// Reclaimable is being freed and becomes writable within seconds.
	Reclaimable uint64
	// Short reports that some disk is close to its reserve.
	Short bool
	// WithReserve is Writable for puts that may use the reserve, and Reserve is how much they have
	// left at the moment when the cluster becomes full. Both may be 0 while there is plenty of room.
	WithReserve, Reserve uint64
}

// Freshness says how old a measurement may be.
type Freshness uint8

// The levels of freshness.
const (
	// Cached is for hot paths. The measurement is normally under two seconds old, and
	// the call waits only briefly for a newer one.
	Cached Freshness = iota
	// Recent waits for a measurement that is at most about a second old.
	Recent
	// Current waits for a measurement that began after the call did.
	Current
)

// Meter is implemented by stores that measure their free space.
type Meter interface {
	// Space returns the space available to a namespace, or with ns 0 to any. If ctx
	// ends first, it returns the last measurement.
	Space(ctx context.Context, ns store.NS, f Freshness) Space
}

// Of returns the space of a store, which is not Known if the store is no [Meter].
func Of(ctx context.Context, b store.Blobs, ns store.NS, f Freshness) Space {
	if m, ok := b.(Meter); ok {
		return m.Space(ctx, ns, f)
	}
	return Space{}
}

type reserveKey struct{}

// WithReserve lets the puts made with the returned context use part of the disks'
// reserve, and the commands run while the metadata disks are full.
// It is for data that was already acknowledged, and for copies that free
// more than they take.
func WithReserve(ctx context.Context) context.Context {
	return context.WithValue(ctx, reserveKey{}, true)
}

// UsesReserve reports whether ctx comes from [WithReserve].
func UsesReserve(ctx context.Context) bool { return ctx.Value(reserveKey{}) != nil }

type noWaitKey struct{}

// WithoutWaiting makes puts with the returned context fail at once on full disks, also
// while space is being reclaimed. It is for background copies that hold a wide [Read]:
// they would wait for the blobs that they keep themselves, and all clients with them.
func WithoutWaiting(ctx context.Context) context.Context {
	return context.WithValue(ctx, noWaitKey{}, true)
}

// Waits reports whether a put with ctx waits for space.
func Waits(ctx context.Context) bool { return ctx.Value(noWaitKey{}) == nil }
