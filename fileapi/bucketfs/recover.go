package bucketfs

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/handover"
)

// The kinds of records in [Config.StateTable]. Only directories have any.
const (
	recordDir  = 1 + iota // of a node: {parent, length of name, length of part}
	recordText            // of node and offset: the next bytes of name and part
)

const textBytes = 8 * len(handover.Value{})

// recordLocked notes where a directory is.
func (fs *FS) recordLocked(n *node) {
	if !n.dir {
		return
	}
	fs.unrecordLocked(n)
	text := []byte(n.name + n.part)
	for n.recorded = 0; n.recorded < len(text); n.recorded += textBytes {
		var b [textBytes]byte
		var v handover.Value
		copy(b[:], text[n.recorded:])
		_, _ = binary.Decode(b[:], binary.NativeEndian, v[:]) // the sizes match
		fs.cfg.StateTable.Set(handover.Key{Kind: recordText, A: uint64(n.no), B: uint64(n.recorded)}, v)
	}
	fs.cfg.StateTable.Set(handover.Key{Kind: recordDir, A: uint64(n.no)}, handover.Value{uint64(n.parent.no), uint64(len(n.name)), uint64(len(n.part))})
}

func (fs *FS) unrecordLocked(n *node) {
	if n.recorded == 0 {
		return
	}
	fs.cfg.StateTable.Delete(handover.Key{Kind: recordDir, A: uint64(n.no)})
	for n.recorded > 0 {
		n.recorded -= textBytes
		fs.cfg.StateTable.Delete(handover.Key{Kind: recordText, A: uint64(n.no), B: uint64(n.recorded)})
	}
}

// Recover makes a new filesystem know the directories of one whose process crashed by their old
// numbers. All other numbers up to last are stale.
func (fs *FS) Recover(records handover.Records, last machine.Ino) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.last = last
	children := make(map[machine.Ino][]handover.Key)
	for k, v := range records {
		if k.Kind == recordDir {
			children[machine.Ino(v[0])] = append(children[machine.Ino(v[0])], k)
		}
	}
	for todo := []*node{fs.root}; len(todo) > 0; todo = todo[1:] {
		for _, k := range children[todo[0].no] {
			v, text := records[k], []byte(nil)
			for uint64(len(text)) < v[1]+v[2] {
				text, _ = binary.Append(text, binary.NativeEndian, records[handover.Key{Kind: recordText, A: k.A, B: uint64(len(text))}])
			}
			n := &node{
				no: machine.Ino(k.A), dir: true, parent: todo[0], name: string(text[:v[1]]), part: string(text[v[1] : v[1]+v[2]]),
				children: map[string]*node{}, object: fs.unowned(true),
				refs: 1 << 62, // the kernel's count is unknown, so the node stays
			}
			fs.nodes[n.no] = n
			fs.attachLocked(n)
			todo = append(todo, n)
		}
	}
}
