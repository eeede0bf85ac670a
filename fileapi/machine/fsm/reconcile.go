package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

var _ store.Reconciler = (*Machine)(nil)

// Reconcile implements [store.Reconciler]. Kernels read the attributes of every directory on a
// path, so one undecided entry in the root would block the whole filesystem. A directory whose
// entries may have changed therefore keeps its committed times and counts. Its listing, and the
// names in question, still fail.
func (*Machine) Reconcile(query, earlier, later []byte) ([]byte, bool) {
	if intent.Owns(query) {
		return nil, false
	}
	_, op := machine.OpenMessage(query)
	if op != machine.QueryAttr && op != machine.QueryLookup {
		return nil, false
	}
	a, aOK := directoryIn(earlier)
	b, bOK := directoryIn(later)
	a.Lent = b.Lent // no delegation can be recalled or used now
	if a.Data != b.Data {
		a, b = withoutEntries(a), withoutEntries(b)
	}
	return earlier, aOK && bOK && a == b
}

// directoryIn decodes a reply with the attributes of a directory that has a name.
func directoryIn(reply []byte) (a machine.Attr, ok bool) {
	err := machine.Formats.Decode(reply, a.Wire, store.KindInternal, "reply")
	return a, err == nil && a.Type == machine.TypeDir && a.Links > 0
}

// withoutEntries clears the attributes that follow from a directory's entries.
func withoutEntries(a machine.Attr) machine.Attr {
	a.Links, a.Size = 0, 0
	a.Mtime, a.Ctime = 0, 0
	a.Version, a.Data = 0, 0
	return a
}
