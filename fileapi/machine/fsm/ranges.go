package fsm

import (
	"bytes"
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

var _ store.Coordinator = (*Machine)(nil)

// protocol runs the requests of filesystems that were split.
var protocol = &intent.Protocol{
	FirstKey: machine.Root.Key(), Intents: machine.ColIntents, Decisions: machine.ColDecisions, Own: ofInode,
	Timed: func(col store.Col) bool { return col == machine.ColTrash || col == machine.ColOrphan },
	Run:   runInRanges, Answer: answerInRanges, Write: arrive,
	Dangling: func(err error) bool {
		return store.ReasonOf(err) == machine.ReasonStale || store.Is(err, store.KindCorrupt)
	},
	Patience: 3 * time.Second,
	// A command that takes an ended session for alive only waits for it. One that copies a session's
	// row locks the list of its copies first, without which the session cannot end.
	Unlocked: machine.ColSession,
	Waiting:  touchWhileWaiting,
	OfRange:  []store.Col{machine.ColLayout, machine.ColCopy, machine.ColNewest, machine.ColPendingUsage, machine.ColSession},
	OfKey:    []store.Col{machine.ColInode, machine.ColEntry, machine.ColLease, machine.ColLock},
	OfFirst: []store.Col{
		machine.ColFS, machine.ColInode, machine.ColSession, machine.ColCopies, machine.ColUser,
		machine.ColNewest, machine.ColTrashTime, machine.ColOrphanEpoch, machine.ColCompaction,
	},
}

// ofInode reports whether a column's rows belong to the inode of their key.
func ofInode(col store.Col) bool {
	switch col {
	case machine.ColOld, machine.ColBlob, machine.ColBlobIndex, machine.ColLock, machine.ColLease, machine.ColOpen:
		return true
	}
	return versioned(col)
}

func runInRanges(t *intent.Txn, at store.Time, cmd []byte) ([]byte, error) {
	name, x, err := machine.Commands.Read(machine.OpenMessage(cmd))
	if err != nil {
		return nil, err
	}
	l, err := layoutOf(t)
	if err != nil {
		return nil, err
	}
	return newChange(view{t, l, t}, t, at).reply(name, x)
}

func answerInRanges(t *intent.Txn, q []byte) ([]byte, error) {
	name, x, err := machine.Queries.Read(machine.OpenMessage(q))
	if err != nil {
		return nil, err
	}
	l, err := layoutOf(t)
	if err != nil {
		return nil, err
	}
	return view{t, l, t}.reply(name, x)
}

// arrive does what goes with a change that a command made in another range.
func arrive(tx store.Txn, col store.Col, key, suffix, value []byte) error {
	switch {
	case col == machine.ColHeld && value != nil && heldKind(suffix[8]) <= heldGrant:
		tx.Ring(store.Bell(suffix64(suffix, 0)))
	case col == machine.ColBlob && value == nil:
		r, err := load[blobRec](view{rd: tx}, col, machine.InoOf(key), suffix, "blob row")
		if r != nil && err == nil {
			tx.Unref(store.Ref{Blob: store.BlobID(suffix), Len: r.len, CRC: r.crc})
		}
		return err
	}
	return nil
}

// local reports whether an inode's rows are in the range in which the request runs.
func (v view) local(n machine.Ino) bool { return v.ranges == nil || v.ranges.Local(n.Key()) }

// ignoringLocks returns a view for hints about the rows of an inode. In its range it waits for no intent.
func (v view) ignoringLocks(n machine.Ino) view {
	if v.ranges == nil || !v.local(n) {
		return v
	}
	return view{rd: v.ranges.Reader, layout: v.layout}
}

// ref takes in a new blob. Only the group that has its key can order that against the orphan scan.
func (c *change) ref(home machine.Ino, blob store.BlobID) error {
	if !c.local(home) {
		return machine.Hinted(machine.Refuse(store.KindInvalid, machine.ReasonBlob, "blob %s of %v", blob, home), "send the command under the key of its blobs")
	}
	return c.tx.Ref(blob)
}

// unref lets go of a blob whose row the command deletes.
func (c *change) unref(home machine.Ino, ref store.Ref) {
	if c.local(home) { // else see arrive
		c.tx.Unref(ref)
	}
}

// sessionTime returns the time of the root's group, by which sessions and recalls are timed. The command
// must use a row under the root.
func (c *change) sessionTime() store.Time {
	if c.local(machine.Root) {
		return c.at
	}
	return c.ranges.FirstTime()
}

// homeKey returns the key under which a request runs.
func homeKey(key []byte) []byte {
	if len(key) != intent.KeySize {
		return machine.Root.Key()
	}
	switch n := machine.InoOf(key); {
	case !n.Past():
		return key
	case n&machine.ListBit != 0:
		return (n &^ (machine.PastBit | machine.ListBit)).Key()
	default: // the slot has the higher bits; with a wrong guess the query only takes longer
		return (n & machine.LowMask).Key()
	}
}

// Do implements [store.Coordinator].
func (*Machine) Do(ctx context.Context, call store.Call, cmd []byte) ([]byte, error) {
	if intent.Owns(cmd) {
		return call.Send(ctx, call.Key, cmd)
	}
	_, op := machine.OpenMessage(cmd)
	if op == machine.OpTouch {
		return protocol.DoFirst(ctx, call, cmd, machine.ColSession)
	}
	call.Key = homeKey(call.Key)
	reply, err := protocol.Do(ctx, call, cmd)
	if err != nil && store.ReasonOf(err) == reasonSplit {
		return reapRanges(ctx, call, op == machine.OpSweep)
	}
	return reply, err
}

// Ask implements [store.Coordinator].
func (*Machine) Ask(ctx context.Context, call store.Call, q []byte) ([]byte, error) {
	if intent.Owns(q) {
		return call.Send(ctx, call.Key, q)
	}
	call.Key = homeKey(call.Key)
	return protocol.Ask(ctx, call, q)
}

// Split implements [store.Splitter]. The key must be that of an inode behind the root.
func (*Machine) Split(tx store.Txn, at []byte) error {
	l, err := layoutOf(tx)
	if err != nil {
		return err
	}
	l.Split = true
	tx.Put(machine.ColLayout, rangeKey(tx), nil, machine.Encode(&l))
	tx.Put(machine.ColLayout, at, nil, machine.Encode(&l))
	return protocol.Split(tx, at)
}

// Merge implements [store.Splitter]. The second range's copies and pending usage stay valid where they are.
func (*Machine) Merge(tx store.Txn, at []byte) error {
	tx.Delete(machine.ColLayout, at, nil)
	return protocol.Merge(tx, at)
}

// SplitKey implements [store.Coordinator]: a bound of the key's region that has inodes on both sides.
func (*Machine) SplitKey(rd store.Reader, key []byte) ([]byte, error) {
	l, err := layoutOf(rd)
	if err != nil || l.First == 0 || len(key) != intent.KeySize {
		return nil, err
	}
	v := view{rd: rd, layout: l}
	region := l.Region(machine.InoOf(key))
	for _, at := range []machine.Ino{region, l.End(region)} {
		if at == machine.Root || bytes.Compare(at.Key(), rd.RangeStart()) <= 0 {
			continue
		}
		first, err := v.inodeFrom(0)
		if err != nil {
			return nil, err
		}
		if next, err := v.inodeFrom(at); err != nil || first < at && next != 0 {
			return at.Key(), err
		}
	}
	return nil, nil
}
