package machine

import (
	"bytes"
	"cmp"
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/store"
)

var _ store.Coordinator = (*Machine)(nil)

// protocol runs the requests of filesystems that were split.
var protocol = &intent.Protocol{
	FirstKey: Root.Key(), Intents: colIntents, Decisions: colDecisions, Own: ofInode,
	Timed: func(col store.Col) bool { return col == colTrash || col == colOrphan },
	Run:   runInRanges, Answer: answerInRanges, Write: arrive,
	Dangling: func(err error) bool { return store.ReasonOf(err) == ReasonStale || store.Is(err, store.KindCorrupt) },
	Patience: 3 * time.Second,
	// A command that takes an ended session for alive only waits for it. One that copies a session's
	// row locks the list of its copies first, without which the session cannot end.
	Unlocked: colSession,
	Waiting:  touchWhileWaiting,
}

// ofInode reports whether a column's rows belong to the inode of their key.
func ofInode(col store.Col) bool {
	switch col {
	case colOld, colBlob, colBlobIndex, colLock, colLease, colOpen:
		return true
	}
	return versioned(col)
}

func runInRanges(t *intent.Txn, at store.Time, cmd []byte) ([]byte, error) {
	name, x, err := commands.Read(open(cmd))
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
	name, x, err := queries.Read(open(q))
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
	case col == colHeld && value != nil && heldKind(suffix[8]) <= heldGrant:
		tx.Ring(store.Bell(suffix64(suffix, 0)))
	case col == colBlob && value == nil:
		r, err := load[blobRec](view{rd: tx}, col, inoOf(key), suffix, "blob row")
		if r != nil && err == nil {
			tx.Unref(store.Ref{Blob: store.BlobID(suffix), Len: r.len, CRC: r.crc})
		}
		return err
	}
	return nil
}

// local reports whether an inode's rows are in the range in which the request runs.
func (v view) local(n Ino) bool { return v.ranges == nil || v.ranges.Local(n.Key()) }

// ignoringLocks returns a view for hints about the rows of an inode. In its range it waits for no intent.
func (v view) ignoringLocks(n Ino) view {
	if v.ranges == nil || !v.local(n) {
		return v
	}
	return view{rd: v.ranges.Reader, layout: v.layout}
}

// ref takes in a new blob. Only the group that has its key can order that against the orphan scan.
func (c *change) ref(home Ino, blob store.BlobID) error {
	if !c.local(home) {
		return hinted(refuse(store.KindInvalid, ReasonBlob, "blob %s of %v", blob, home), "send the command under the key of its blobs")
	}
	return c.tx.Ref(blob)
}

// unref lets go of a blob whose row the command deletes.
func (c *change) unref(home Ino, ref store.Ref) {
	if c.local(home) { // else see arrive
		c.tx.Unref(ref)
	}
}

// sessionTime returns the time of the root's group, by which sessions and recalls are timed. The command
// must use a row under the root.
func (c *change) sessionTime() store.Time {
	if c.local(Root) {
		return c.at
	}
	return c.ranges.FirstTime()
}

// home returns the inode in whose range a part is applied.
func (p *Part) home() Ino {
	switch x := p.Command.(type) {
	case *Make:
		return x.Dir
	case *Remove:
		return x.Dir
	case *Rename:
		return x.Dir
	case *SetAttr:
		return x.Ino
	case *Write:
		return x.home()
	}
	return Root
}

// home returns the inode under whose key the blobs were stored.
func (x *Write) home() Ino { return cmp.Or(x.Home, x.Ino) }

// home returns that of the first part.
func (x *Batch) home() Ino {
	if len(x.Parts) == 0 {
		return Root
	}
	return x.Parts[0].home()
}

// Region returns the one region that a part concerns, as far as its sender can tell, or 0.
func (p *Part) Region(l Layout) Ino {
	other := p.home()
	switch x := p.Command.(type) {
	case *Make:
		other = cmp.Or(p.Ino, other)
	case *Rename:
		other = x.ToDir
	}
	if region := l.Region(p.home()); region == l.Region(other) {
		return region
	}
	return 0
}

// homeKey returns the key under which a request runs.
func homeKey(key []byte) []byte {
	if len(key) != intent.KeySize {
		return Root.Key()
	}
	switch n := inoOf(key); {
	case !n.Past():
		return key
	case n&listBit != 0:
		return (n &^ (pastBit | listBit)).Key()
	default: // the slot has the higher bits; with a wrong guess the query only takes longer
		return (n & lowMask).Key()
	}
}

// Do implements [store.Coordinator].
func (*Machine) Do(ctx context.Context, call store.Call, cmd []byte) ([]byte, error) {
	if intent.Owns(cmd) {
		return call.Send(ctx, call.Key, cmd)
	}
	c, op := open(cmd)
	if op == opTouch {
		return protocol.DoFirst(ctx, call, cmd, colSession)
	}
	if call.Key = homeKey(call.Key); (op == opBatch || op == opCommit) && inoOf(call.Key) == Root { // as older mounts send all
		if _, x, err := commands.Read(c, op); err == nil {
			call.Key = homeKey(x.(interface{ home() Ino }).home().Key())
		}
	}
	reply, err := protocol.Do(ctx, call, cmd)
	if err != nil && store.ReasonOf(err) == reasonSplit {
		return reapRanges(ctx, call, op == opSweep)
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
	tx.Put(colLayout, rangeKey(tx), nil, encode(&l))
	tx.Put(colLayout, at, nil, encode(&l))
	return protocol.Split(tx, at)
}

// Merge implements [store.Splitter]. The second range's copies and ledger stay valid where they are.
func (*Machine) Merge(tx store.Txn, at []byte) error {
	tx.Delete(colLayout, at, nil)
	return protocol.Merge(tx, at)
}

// SplitKey implements [store.Coordinator]: a bound of the key's region that has inodes on both sides.
func (*Machine) SplitKey(rd store.Reader, key []byte) ([]byte, error) {
	l, err := layoutOf(rd)
	if err != nil || l.First == 0 || len(key) != intent.KeySize {
		return nil, err
	}
	v := view{rd: rd, layout: l}
	region := l.Region(inoOf(key))
	for _, at := range []Ino{region, l.End(region)} {
		if at == Root || bytes.Compare(at.Key(), rd.RangeStart()) <= 0 {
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
