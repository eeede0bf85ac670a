package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

var _ store.Reconciler = (*Machine)(nil)

// Reconcile implements [store.Reconciler]. Mounting reads the filesystem's usage and load, and kernels
// read the attributes of every directory on a path, so one undecided write would block the whole
// filesystem. These sums therefore keep their committed values. The files and names in question,
// and listings with them, still fail.
func (*Machine) Reconcile(query, earlier, later []byte) ([]byte, bool) {
	if intent.Owns(query) {
		return nil, false
	}
	switch _, op := machine.OpenMessage(query); op {
	case machine.QueryAttr, machine.QueryLookup:
		var a, b machine.Attr
		return earlier, decodeReply(earlier, &a) && decodeReply(later, &b) && sameInode(a, b)
	case machine.QuerySpace, machine.QuerySpaceAt:
		var a, b machine.Space
		return earlier, decodeReply(earlier, &a) && decodeReply(later, &b) && a.Limit == b.Limit
	case machine.QueryLoad:
		return earlier, true
	}
	return nil, false
}

func decodeReply(reply []byte, v machine.Wirer) bool {
	return machine.Formats.Decode(reply, v.Wire, store.KindInternal, "reply") == nil
}

// sameInode reports whether attributes differ only in a lease, or in the entries of a directory.
func sameInode(a, b machine.Attr) bool {
	a.Lent = b.Lent // its holder can commit nothing now
	if a.Type == machine.TypeDir && a.Data != b.Data && b.Links > 0 {
		return withoutEntries(a) == withoutEntries(b)
	}
	return a == b
}

// withoutEntries clears the attributes that follow from a directory's entries.
func withoutEntries(a machine.Attr) machine.Attr {
	a.Links, a.Size = 0, 0
	a.Mtime, a.Ctime = 0, 0
	a.Version, a.Data = 0, 0
	return a
}
