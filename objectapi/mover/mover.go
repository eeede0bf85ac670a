// Package mover takes a version of an object to another storage class. Its id, ETag and
// time stay, and it can be read all the while.
//
// # Protocol
//
// The data moves in steps. A step reads where the next blobs are, copies them, and sends one
// command that swaps the copies in if the row still names the originals there. The same
// command notes in the row how far the move is; the last one also gives the version its new
// class and writes the event. So a version that is named by a class has had all its blobs
// placed in it, until another move begins, and a mover needs no lease and no memory.
//
//   - It dies between copy and command: the copies are orphans, which the engine collects.
//     The next move goes on behind the last command.
//   - The version is overwritten or deleted: the command is refused, the copies are discarded.
//   - Two run at once: of two commands for the same blobs one is refused likewise. A move to
//     another class begins at the start, and the one it overtook is refused.
//   - The object is appended to: the move goes on to its new end.
//   - Nobody finishes it: the version keeps its name, with some blobs in the other class.
//   - A reader has the old refs: their blobs stay until it is done, as after an overwrite.
//
// A blob that the cluster keeps alike in both classes is not copied, and data that is in the
// row stays there.
package mover

import (
	"cmp"
	"context"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// stepBytes is how much of an object one step takes at most.
const stepBytes = 8 * frame.Max

// Copy stores the bytes of a whole blob of a version anew, in a class and, as far as it can,
// compressed or not.
type Copy func(ctx context.Context, rec *machine.Record, p machine.Piece, class store.Class, compress bool) (store.Placed, frame.Frame, error)

// Move is the move of one version.
type Move struct {
	Objects *machine.Client
	Blobs   store.Blobs
	Copy    Copy

	NS      store.NS
	Key     string
	Version machine.VersionID // that of its record
	To      machine.Transition
}

// Run returns nil once the version is in the class, also if it was before; then there is
// no event. It is [store.KindNotFound] if the version is gone, and [store.KindConflict] if
// another move, or a change of its tiering, came in between. After any error it may be
// run again.
func (m *Move) Run(ctx context.Context) error {
	for off, done := int64(0), false; !done; {
		var err error
		if off, done, err = m.step(ctx, off); err != nil {
			return err
		}
	}
	return nil
}

// step moves what is at off, if that is where the move is, and returns where it is then.
func (m *Move) step(ctx context.Context, off int64) (next int64, done bool, err error) {
	defer m.Blobs.Reading()()
	ctx = capacity.WithoutWaiting(ctx)
	o, err := m.Objects.Get(ctx, m.NS, m.Key, machine.Window{Of: m.Version, Off: off, Len: stepBytes})
	if err != nil {
		return 0, false, err
	}
	if m.To.Reached(&o.Record) {
		return o.Size, true, nil
	}
	if err := m.To.Check(m.Key, &o.Record); err != nil {
		return 0, false, err
	}
	s := machine.MoveStep{Transition: m.To, Of: m.Version, Was: o.StorageClass, From: o.MovedUpTo(m.To.Class)}
	switch {
	case s.From < off:
		return 0, false, machine.Overtaken(m.Key)
	case s.From == o.Size:
	case s.From > off:
		return s.From, false, nil
	default:
		err = m.copyPieces(ctx, o, &s)
	}
	if err != nil && len(s.Swaps) == 0 {
		return 0, false, err
	}
	// What was copied before a failure is worth keeping.
	done, refused := m.Objects.StepMove(ctx, m.NS, m.Key, &s)
	return s.From + s.Len, done, cmp.Or(refused, err)
}

// copyPieces adds the whole pieces of o to the step, with copies of those that need one.
func (m *Move) copyPieces(ctx context.Context, o *machine.Object, s *machine.MoveStep) error {
	compress := m.To.Class == store.ClassArchive
	classifier, _ := m.Blobs.(store.Classifier)
	for _, p := range o.Pieces[:min(len(o.Pieces), machine.MaxSwaps)] {
		if p.Data == nil && !p.Whole() {
			break // the window ends in it
		}
		swap := machine.Swap{Old: p.Ref.Blob}
		stays := p.Data != nil || classifier != nil && classifier.InClass(p.Ref, m.To.Class) && compress == (p.Frame.Codec != frame.Raw)
		if !stays {
			placed, f, err := m.Copy(ctx, &o.Record, p, m.To.Class, compress)
			if store.Is(err, store.KindNotFound) { // it was not collected: the read was announced
				err = &store.Error{Op: "move object", Kind: store.KindCorrupt, Resource: m.Key, Err: err}
			}
			if err != nil {
				return err
			}
			swap.New, swap.Frame = &placed, f
		}
		s.Swaps, s.Len = append(s.Swaps, swap), s.Len+int64(p.Len)
	}
	return nil
}
