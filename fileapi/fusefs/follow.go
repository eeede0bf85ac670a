package fusefs

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
)

// getcwd(3) and ".." make no request, and no notice moves a directory. The kernel learns a new place only
// from a lookup of the new path. So when another host moves a directory that is in use (a working
// directory, an open one, one with an O_PATH descriptor, or one above these),
// the server looks that path up itself.
//
// If a program's lookup comes first, it gets the directory's own node id too. Should the kernel fail
// to move the directory then, it repeats the call once. The repetition waits for the server's lookup,
// and gets an alias if that has not succeeded: the call works in any case, and getcwd follows later.

const (
	// moveTime is how long the server tries to have the kernel move a directory.
	moveTime = 250 * time.Millisecond
	// Working directories are checked every followEvery, followIdle times after the last request.
	followEvery = time.Second
	followIdle  = 30
	// followShare bounds the cost on a host with many processes: a search takes 1 in so many of the time.
	followShare = 200
	// followOpen is how many open directories are checked each time. They are chosen at random.
	followOpen = 64
)

// move is an attempt to have the kernel move a directory. directories.mu guards it.
type move struct {
	to          place    // where the server's lookup found it
	mover       uint32   // the thread that makes that lookup
	callers     []uint32 // threads that have got the node id meanwhile
	parents     []uint64 // under which they got it
	renamed     bool     // this host has renamed the directory meanwhile
	arrived     bool     // the kernel has it at its true place
	unreachable bool     // the server cannot walk to it
	done        chan struct{}
}

// outdated reports whether the kernel may have been given another place than the server's lookup found.
func (m *move) outdated() bool {
	return m.renamed || slices.ContainsFunc(m.parents, func(p uint64) bool { return p != m.to.parent })
}

// follower keeps the directories that are in use at their true place.
type follower struct {
	bridge *bridge
	*directories
	dir     string
	device  func() uint64
	active  atomic.Bool // there was a request since the last check
	woken   chan struct{}
	renames renameGate

	// directories.mu guards these.
	moves []*directory
	paths []uint64        // the nodes that had O_PATH descriptors at the last search
	life  context.Context // nil: it is stopped
	end   context.CancelFunc
	tasks *sync.WaitGroup
}

func newFollower(b *bridge, dir string, t *directories) *follower {
	return &follower{bridge: b, directories: t, dir: dir, woken: make(chan struct{}, 1), device: sync.OnceValue(func() uint64 {
		dev, _ := deviceOf(dir)
		return dev
	})}
}

// start, stop and stir do nothing on nil.
func (f *follower) start() {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.life != nil {
		return
	}
	life, end := context.WithCancel(context.Background())
	f.life = life
	f.end = end
	f.tasks = new(sync.WaitGroup)
	f.tasks.Go(func() { f.run(life) })
}

// stop returns when the follower uses neither the filesystem nor the mount, or when ctx ends.
func (f *follower) stop(ctx context.Context) error {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	tasks := f.tasks
	if f.life != nil {
		f.life = nil
		f.end()
	}
	f.mu.Unlock()
	if tasks == nil {
		return nil
	}
	ended := make(chan struct{})
	go func() {
		tasks.Wait()
		close(ended)
	}()
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// stir notes a request.
func (f *follower) stir() {
	if f == nil || f.active.Load() {
		return
	}
	f.active.Store(true)
	select {
	case f.woken <- struct{}{}:
	default:
	}
}

func (f *follower) run(life context.Context) {
	var searchAt time.Time
	for idle, pause := followIdle, followEvery; life.Err() == nil; idle++ {
		if idle >= followIdle {
			select {
			case <-f.woken:
			case <-life.Done():
			}
		}
		if retry.Sleep(life, pause) != nil {
			return
		}
		if f.active.Swap(false) {
			idle = 0
		}
		if time.Now().After(searchAt) {
			searchAt = f.searchDescriptors(life)
		}
		runtime.LockOSThread()
		began := threadTime()
		used := f.used(followOpen)
		pause = max(followEvery, followShare*(threadTime()-began))
		runtime.UnlockOSThread()
		for d, nameless := range used {
			f.check(life, d, nameless)
		}
	}
}

// searchDescriptors updates f.paths, and returns when to do so again.
func (f *follower) searchDescriptors(ctx context.Context) time.Time {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	began := threadTime()
	paths := pathDescriptors(ctx, f.device(), numbered("/proc")...)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.paths = paths
	return time.Now().Add(followShare * (threadTime() - began))
}

// addDescriptorsOf adds those of one thread to f.paths. A search of all processes would take too long for a lookup.
func (f *follower) addDescriptorsOf(thread uint32) {
	paths := pathDescriptors(context.Background(), f.device(), fmt.Sprintf("/proc/%d", thread))
	f.mu.Lock()
	defer f.mu.Unlock()
	f.paths = append(f.paths, paths...)
	slices.Sort(f.paths)
	f.paths = slices.Compact(f.paths)
}

// threadTime returns the processor time that this thread has used.
func threadTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // Linux always has this clock
	return time.Duration(t.Nano())
}

// used returns the working directories, at most so many with a descriptor, and those above them. The value is
// true if the kernel is known to have lost the name.
func (f *follower) used(open int) map[*directory]bool {
	nodes := workingDirectories(f.device())
	f.mu.Lock()
	defer f.mu.Unlock()
	used := make(map[*directory]bool)
	add := func(node uint64, nameless bool) {
		for d := f.byNode[node]; d != nil && !d.Removed; d = f.byNode[d.Parent] {
			_, seen := used[d]
			used[d] = used[d] || nameless && d.Node == node
			if seen {
				break
			}
		}
	}
	discover := func(node uint64) {
		if n := f.bridge.inode(node); f.byNode[node] == nil && n != f.bridge.root && !n.Past() {
			f.discoverLocked(n, node)
		}
	}
	for node, nameless := range nodes {
		discover(node)
		add(node, nameless)
	}
	described := make(map[uint64]bool)
	for _, node := range f.paths {
		if n := f.bridge.inode(node); n == n.Home() {
			discover(node)
			described[node] = true
		}
	}
	for d := range f.open {
		described[d.Node] = true
	}
	for node := range described {
		if open == 0 {
			break
		}
		open--
		add(node, false)
	}
	return used
}

// check starts to move a directory unless the kernel has it at its true place.
func (f *follower) check(ctx context.Context, d *directory, nameless bool) {
	f.mu.Lock()
	at, astray := d.place(), d.Astray
	f.mu.Unlock()
	if !nameless && !astray && f.isAt(ctx, d.ino, f.bridge.inode(at.parent), at.name) {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if d.move == nil && f.life != nil {
		f.moveLocked(d)
	}
}

func (f *follower) isAt(ctx context.Context, n, parent machine.Ino, name string) bool {
	if name == "" {
		return false
	}
	self := &fuse.InHeader{Caller: fuse.Caller{Owner: fuse.Owner{Uid: uint32(os.Geteuid()), Gid: uint32(os.Getegid())}}}
	a, err := f.bridge.fs.Lookup(ctx, f.bridge.vetted(self), parent, name)
	return err == nil && a.Ino == n
}

// found returns the node id for a reply to a thread that gives a directory a place.
func (f *follower) found(n machine.Ino, at place, thread uint32) uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if d := f.unmovedLocked(n, at.parent); d != nil && !f.movesLocked(n) {
		return f.enterLocked(d, at)
	}
	isOpen := slices.ContainsFunc(f.byIno[n], func(d *directory) bool { return d.Opens > 0 })
	f.mu.Unlock()
	opens := isOpen && opening(thread)
	f.addDescriptorsOf(thread)
	used := f.used(math.MaxInt)
	f.mu.Lock()
	for _, d := range f.byIno[n] {
		if d.move != nil && d.move.mover == thread {
			d.move.to = at
			return f.enterLocked(d, at)
		}
	}
	for _, d := range f.byIno[n] {
		_, inUse := used[d]
		if !inUse && !d.Foreign || d.Astray || f.life == nil {
			continue
		}
		if d.name == "" {
			d.name = at.name // for nameOf
		}
		if d.move == nil && d.Parent != at.parent {
			f.moveLocked(d)
		}
		if d.move == nil {
			return f.enterLocked(d, at)
		}
		if opens && d.Opens > 0 && d.Parent != at.parent && f.isLatestLocked(at.parent) { // see opendir.go
			break
		}
		if !slices.Contains(d.move.callers, thread) {
			d.move.callers = append(d.move.callers, thread)
			d.move.parents = append(d.move.parents, at.parent)
			return f.enterLocked(d, at)
		}
	}
	return f.enterLocked(f.aliasLocked(n, at.parent), at)
}

func (f *follower) movesLocked(n machine.Ino) bool {
	return slices.ContainsFunc(f.moves, func(d *directory) bool { return d.ino == n })
}

// await delays a thread's lookup while the server may be completing what the thread's last one began.
func (f *follower) await(thread uint32) {
	f.mu.Lock()
	i := slices.IndexFunc(f.moves, func(d *directory) bool { return d.move.mover != thread && slices.Contains(d.move.callers, thread) })
	if i < 0 {
		f.mu.Unlock()
		return
	}
	done := f.moves[i].move.done
	f.mu.Unlock()
	defer f.renames.close()()
	select {
	case <-done:
	case <-time.After(moveTime): // the thread may hold a lock that the server's lookup needs
	}
}

// moveLocked starts the server's lookup of a directory's true path.
func (f *follower) moveLocked(d *directory) {
	m, life := &move{done: make(chan struct{})}, f.life
	d.move = m
	f.moves = append(f.moves, d)
	f.tasks.Go(func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		f.mu.Lock()
		m.mover = uint32(unix.Gettid())
		f.mu.Unlock()
		err := f.lookUp(life, d.ino)

		f.mu.Lock()
		defer f.mu.Unlock()
		d.move = nil
		m.unreachable = err != nil && !errors.Is(err, unix.ESTALE)
		f.moves = slices.DeleteFunc(f.moves, func(x *directory) bool { return x == d })
		close(m.done)
		switch {
		case f.byNode[d.Node] != d, d.Removed: // it was forgotten or removed meanwhile
		case err == nil && m.to.parent != 0 && !m.outdated():
			d.Astray = false
			f.placeLocked(d, m.to)
			f.preferLocked(d)
			m.arrived = true
		case len(m.callers) > 0 || m.to.parent != 0:
			d.Astray = true
			f.recordLocked(d)
		}
	})
}

// lookUp has the kernel walk the path of a directory. After ESTALE another attempt may arrive.
func (f *follower) lookUp(ctx context.Context, n machine.Ino) error {
	path, ok := f.pathOf(ctx, n)
	if !ok {
		return unix.ENOENT
	}
	ctx, cancel := context.WithTimeout(ctx, moveTime)
	defer cancel()
	for pause := retry.Exponential(time.Millisecond, moveTime/8); ; {
		var s unix.Statx_t
		err := unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC|unix.AT_NO_AUTOMOUNT|unix.AT_SYMLINK_NOFOLLOW, unix.STATX_INO, &s)
		switch {
		case err == nil && s.Ino != uint64(n):
			return unix.ENOENT
		case !errors.Is(err, unix.ESTALE) && !errors.Is(err, unix.EINTR):
			return err
		case pause.Wait(ctx) != nil:
			return unix.ESTALE
		}
	}
}

// pathOf returns the true path of a directory on this host. It has none if it was removed, or moved
// out of the mounted directory.
func (f *follower) pathOf(ctx context.Context, n machine.Ino) (path string, ok bool) {
	for n != f.bridge.root {
		a, err := f.bridge.fs.Attr(ctx, n)
		if err != nil || a.Links == 0 || n == machine.Root || len(path) > unix.PathMax {
			return "", false
		}
		name := f.nameOf(ctx, n, a.Parent)
		if name == "" {
			return "", false
		}
		path = filepath.Join(name, path)
		n = a.Parent
	}
	return filepath.Join(f.dir, path), true
}

// nameOf returns the name of a directory in its parent, "" if it has none. It tries the last known name
// before it lists the parent.
func (f *follower) nameOf(ctx context.Context, n, parent machine.Ino) string {
	name := ""
	f.mu.Lock()
	if all := f.byIno[n]; len(all) > 0 {
		name = all[0].name
	}
	f.mu.Unlock()
	if f.isAt(ctx, n, parent, name) {
		return name
	}
	for after := uint64(cookieDotDot); ; {
		page, err := f.bridge.fs.Entries(ctx, parent, after, machine.MaxPage, false)
		if err != nil {
			return ""
		}
		for _, e := range page.List {
			if e.Ino == n {
				return e.Name
			}
			after = e.Cookie
		}
		if page.End || len(page.List) == 0 {
			return ""
		}
	}
}
