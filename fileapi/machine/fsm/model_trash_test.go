package fsm

import (
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// removed is a node in the trash, and its last name.
type removed struct {
	*node
	dir  *node
	name string
}

// removed notes that an inode has lost a name.
func (m *model) removed(n, dir *node, name string) {
	if n != nil && n.links == 0 && m.trash != nil {
		m.trash = append(m.trash, removed{n, dir, name})
	}
}

// restore takes any inode out of the trash.
func (m *model) restore(t *rapid.T) {
	if len(m.trash) == 0 {
		t.Skip("no trash")
	}
	i := rapid.IntRange(0, len(m.trash)-1).Draw(t, "removed")
	x, all := m.trash[i], m.env.trash()
	require.Len(t, all, len(m.trash))
	require.Equal(t, []any{x.ino, x.dir.ino, x.name}, []any{all[i].Attr.Ino, all[i].Dir, all[i].Name})
	want := ""
	switch {
	case x.dir.links == 0:
		want = machine.ReasonName
	case x.dir.entries[x.name] != nil:
		want = machine.ReasonExists
	}
	if !m.agree(t, want, m.env.restore(&all[i])) {
		return
	}
	x.dir.entries[x.name] = x.node
	if x.links = 1; x.typ == machine.TypeDir {
		x.links, x.node.parent = 2, x.dir
		x.dir.links++
	}
	m.changed(x.node, x.dir)
	m.nodes = append(m.nodes, x.node)
	m.trash = append(m.trash[:i:i], m.trash[i+1:]...)
}
