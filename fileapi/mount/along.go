package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// along is a SetAttr that goes with the last bytes that were written before it, in the same
// command.
type along struct {
	set  machine.SetAttr
	last uint64        // so many pieces were added before it
	attr *machine.Attr // of the inode then; nil: it could not go with them
}

// syncWith does what sync does, and sets attributes with the last command. If there is none,
// or that is refused, it returns no attributes, and they are to be set behind it.
func (n *inode) syncWith(ctx context.Context, x *machine.SetAttr) (*machine.Attr, error) {
	a := n.join(x)
	if err := n.sync(ctx); err != nil || a == nil {
		return nil, err
	}
	return a.attr, nil
}

// join has everything committed, and a SetAttr with it. It returns nil if that is too late,
// or if the size is to be set, which may take several commands.
func (n *inode) join(x *machine.SetAttr) *along {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.mu.pieces) == 0 || n.mu.committing || x.Set&machine.SetSize != 0 {
		return nil
	}
	a := &along{set: *x, last: n.mu.added}
	n.mu.along = a
	n.wantLocked(a.last)
	return a
}
