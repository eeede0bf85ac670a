package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxPiece is the most bytes of a piece: those of a chunk.
	maxPiece = machine.ChunkSize
	// leastPiece is the first buffer of a piece. It grows fourfold.
	leastPiece = 4 << 10
	// packBelow is the size under which neighbours in time share a blob.
	packBelow = 256 << 10
)

// piece is a stretch of new bytes that follow each other, in memory. The mutex of its
// inode guards it; once it is sealed, its bytes do not change.
type piece struct {
	atEnd  bool   // it is appended
	off    uint64 // not of an append
	mem    []byte // a buffer of the store
	size   int    // so much of mem is used
	sealed bool
	era    int     // see inode
	refs   int     // the inode, and reads under way
	up     *upload // nil: it was not begun
}

func (p *piece) bytes() []byte { return p.mem[:p.size] }

func (p *piece) end() uint64 { return p.off + uint64(p.size) }

// most returns how long the piece may become. It ends with its chunk.
func (p *piece) most() int {
	if p.atEnd {
		return maxPiece
	}
	return maxPiece - int(p.off%maxPiece)
}

// takes returns how many of n bytes at off the piece can take.
func (p *piece) takes(off uint64, n int, atEnd bool) int {
	switch {
	case p.sealed || atEnd != p.atEnd:
		return 0
	case atEnd && p.size+n > maxPiece: // what is written at once stays together
		return 0
	case atEnd:
		return n
	case off < p.off || off > p.end():
		return 0
	}
	return min(n, p.most()-int(off-p.off))
}

// put copies bytes to a place in the piece that takes them.
func (p *piece) put(fs *FS, at int, b []byte) {
	if need := at + len(b); need > len(p.mem) {
		size := max(len(p.mem), leastPiece)
		for size < need {
			size *= 4
		}
		p.resize(fs, min(size, maxPiece))
	}
	copy(p.mem[at:], b)
	p.size = max(p.size, at+len(b))
}

func (p *piece) resize(fs *FS, n int) {
	mem := fs.blobs.Buffer(n)
	copy(mem, p.bytes())
	fs.memory.add(n - len(p.mem))
	if p.mem != nil {
		fs.blobs.FreeBuffer(p.mem)
	}
	p.mem = mem
}

// release gives the memory back with the last reference.
func (p *piece) release(fs *FS) {
	if p.refs--; p.refs == 0 {
		fs.memory.add(-len(p.mem))
		fs.blobs.FreeBuffer(p.mem)
		p.mem = nil
	}
}

// upload is the way of bytes into a blob.
type upload struct {
	done   chan struct{}
	placed store.Placed
	err    error
}

// upload begins to store bytes for an inode, and calls after at the end. They must not
// change until then.
func (fs *FS) upload(n machine.Ino, b []byte, after func()) *upload {
	u := &upload{done: make(chan struct{})}
	fs.tasks.Go(func() {
		u.placed, u.err = ask(fs.ctx, func(ctx context.Context) (store.Placed, error) {
			return fs.blobs.Put(ctx, fs.rows.Owner(n), store.ClassStandard, b)
		})
		after()
		close(u.done)
	})
	return u
}
