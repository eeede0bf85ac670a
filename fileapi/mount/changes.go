package mount

import (
	"context"
	"maps"
	"sync"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// changes tells the kernel what it must forget, from a goroutine of its own: who tells it
// inside a request, or under a lock that one may want, waits for himself.
type changes struct {
	mu      sync.Mutex
	tell    func(Change)
	queue   map[Change]struct{}
	telling map[Change]struct{} // taken from queue by run
	wake    chan struct{}
}

func (c *changes) init() { c.queue, c.wake = make(map[Change]struct{}), make(chan struct{}, 1) }

// OnChange sets who is told of what others change. The calls never come inside a request.
// Attributes are to be forgotten when f returns, for which it must not wait for requests:
// others wait for that with their change. For pages it may; who must know what others have
// written asks for the attributes.
func (fs *FS) OnChange(f func(Change)) {
	fs.changes.mu.Lock()
	defer fs.changes.mu.Unlock()
	fs.changes.tell = f
}

func (c *changes) add(x Change) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.tell == nil {
		return
	}
	c.queue[x] = struct{}{}
	c.poke()
}

func (c *changes) poke() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// attributes tells the kernel that the attributes of inodes may change from now on.
func (c *changes) attributes(inos []machine.Ino) {
	c.mu.Lock()
	tell := c.tell
	c.mu.Unlock()
	if tell == nil {
		return
	}
	for _, n := range inos {
		tell(Change{Ino: n})
	}
}

func (c *changes) run(ctx context.Context) {
	for {
		select {
		case <-c.wake:
		case <-ctx.Done():
			return
		}
		c.mu.Lock()
		queue, tell := c.queue, c.tell
		c.queue, c.telling = make(map[Change]struct{}), queue
		c.mu.Unlock()
		for x := range queue {
			tell(x)
		}
		c.mu.Lock()
		c.telling = nil
		c.mu.Unlock()
	}
}

// pass notes what the kernel may not have been told.
func (c *changes) pass(st *State) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.Copy(c.queue, c.telling)
	for x := range c.queue {
		st.Pages = append(st.Pages, x.Ino)
	}
}

// noticed notes the version of a file's data. If it is newer than what this mount knows,
// somebody else has changed it.
func (n *inode) noticed(data uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if data <= n.mu.data {
		return
	}
	known := n.mu.data != 0
	n.mu.data = data
	if known {
		n.fs.changes.add(Change{Ino: n.no, Pages: true})
	}
}

// forgetVersion drops a file's pages after a recovery, which may have set its version back.
func (n *inode) forgetVersion() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mu.data = 0
	n.fs.changes.add(Change{Ino: n.no, Pages: true})
}

// told notes attributes that the kernel gets. If they have another size or time of change than
// the last ones, it forgets the file's pages by itself, and must not be told to: it takes no
// attributes that were under way then, and would read up to the old end once more.
func (n *inode) told(a *machine.Attr) {
	if a == nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.mu.time != 0 && (a.Size != n.mu.size || a.Mtime != n.mu.time) {
		n.mu.data = max(n.mu.data, a.Data)
	}
	n.mu.size, n.mu.time = a.Size, a.Mtime
}

// versions are those of a file's data after one, up to another.
type versions struct{ after, last uint64 }

func (v *versions) add(next uint64) {
	if next != v.last+1 {
		v.after = next - 1
	}
	v.last = next
}

// OnlyWrittenHere reports whether nothing but this mount's writes has changed an open file between two
// versions of its data. It may not know, and then reports false.
func (fs *FS) OnlyWrittenHere(no machine.Ino, from, to uint64) bool {
	n := fs.inodes.get(no)
	if n == nil {
		return false
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return from == to || n.mu.own.after <= from && from < to && to <= n.mu.own.last
}

// soleWriter records that no other host has changed a file since a version of its data. It holds while the lease does.
type soleWriter struct {
	lease *known
	since uint64
}

// OnlyChangedHereSince reports whether no other host has changed an open file since a version of its data.
// It may not know, and then reports false. Unlike [FS.Attr] it commits no appends, and under a lease it waits for no commit.
func (fs *FS) OnlyChangedHereSince(ctx context.Context, no machine.Ino, from uint64) bool {
	n := fs.inodes.get(no)
	if n == nil {
		return false
	}
	var lease *known
	fs.leases.see(no, func(k *known) bool {
		lease = k
		return true
	})
	last := n.sole.Load()
	if last != nil && last.lease == lease && last.since <= from {
		return true
	}
	a, err := fs.attr(ctx, no)
	if err != nil || !fs.OnlyWrittenHere(no, from, a.Data) {
		return false
	}
	if lease != nil {
		n.sole.Store(&soleWriter{lease, from})
	}
	return true
}
