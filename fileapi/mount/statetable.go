package mount

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/handover"
)

// The kinds of records that a mount keeps in [Config.StateTable], for [Recover]. Only the same binary
// reads them. Numbers from 32 on belong to package fusefs.
const (
	recordSession = 1 + iota // {session}
	recordQueue              // {acknowledged, ended, lost}: see behind
	recordDropped            // see inodes.dropped
	recordHandle             // of id and inode: {flags, uid and gid, era, errs, uncreated}
	recordInode              // of an inode: {errs and pending, era, reported, last promise, temporary}
	recordClosed             // of an inode: see inodes.closed
	recordLock               // of inode and owner: see locks.held
	recordFlock              // likewise
	recordWait               // of a serial number and inode: {owner, start, end, kind and write, pid}
)

func bit(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

func inodeKey(kind uint64, n machine.Ino) handover.Key { return handover.Key{Kind: kind, A: uint64(n)} }

func (s *session) recordLocked() {
	s.fs.cfg.StateTable.Set(handover.Key{Kind: recordSession}, handover.Value{uint64(s.number)})
}

func (b *behind) recordLocked() {
	b.fs.cfg.StateTable.Set(handover.Key{Kind: recordQueue}, handover.Value{b.early.acknowledged, b.ended, bit(b.early.lost != nil)})
}

func (t *inodes) recordDroppedLocked() {
	if t.dropped != nil {
		t.fs.cfg.StateTable.Set(handover.Key{Kind: recordDropped}, handover.Value{})
	}
}

// closedLocked notes an inode that is to be announced closed.
func (t *inodes) closedLocked(n machine.Ino) {
	t.closed[n] = struct{}{}
	t.fs.cfg.StateTable.Set(inodeKey(recordClosed, n), handover.Value{})
}

// recordLocked is called before a change is acknowledged. Pieces that fail stop being pending and
// become an error in one word, so no crash comes between the two.
func (n *inode) recordLocked() {
	last := uint64(0)
	if n.mu.last != nil {
		last = n.mu.last.seq
	}
	n.fs.cfg.StateTable.Set(inodeKey(recordInode, n.no), handover.Value{
		uint64(n.mu.errs)<<1 | bit(len(n.mu.pieces) > 0), uint64(n.mu.era), uint64(n.mu.reported), last, bit(n.mu.temporary),
	})
}

// ID identifies the open file to [Recover].
func (h *handle) ID() uint64 { return h.id }

func (h *handle) key() handover.Key {
	return handover.Key{Kind: recordHandle, A: h.id, B: uint64(h.n.no)}
}

// record needs h.mu once the handle is in use.
func (h *handle) record() {
	if h.id == 0 {
		h.id = h.fs.serial.Add(1)
	}
	h.recorded = h.errs
	h.fs.cfg.StateTable.Set(h.key(), handover.Value{
		uint64(h.flags), uint64(h.who.UID)<<32 | uint64(h.who.GID), uint64(h.era), uint64(h.errs), bit(h.uncreated != nil),
	})
}

func (o lockOwner) key(n machine.Ino) handover.Key {
	return handover.Key{Kind: recordLock + bit(o.flock), A: uint64(n), B: o.owner}
}

// forgetRecords drops the records of locks that went with a session. The files are marked lost by then.
func (l *locks) forgetRecords() {
	l.Lock()
	defer l.Unlock()
	l.fs.cfg.StateTable.DeleteFunc(func(k handover.Key) bool {
		_, held := l.held[machine.Ino(k.A)][lockOwner{k.B, k.Kind == recordFlock}]
		return (k.Kind == recordLock || k.Kind == recordFlock) && !held
	})
}

// recordWait notes a lock that may be in its inode's queue, until done is called.
func (fs *FS) recordWait(x *machine.SetLock) (done func()) {
	k := handover.Key{Kind: recordWait, A: fs.serial.Add(1), B: uint64(x.Ino)}
	l := &x.Lock
	fs.cfg.StateTable.Set(k, handover.Value{l.Owner, l.Start, l.End, uint64(l.Kind)<<1 | bit(l.Write), uint64(l.PID)})
	return func() { fs.cfg.StateTable.Delete(k) }
}
