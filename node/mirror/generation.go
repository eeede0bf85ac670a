package mirror

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/offsite"
)

// Disk is a data disk of this node that is mounted and formatted.
type Disk struct {
	Path  string
	UUID  string
	Drive uint64 // equal for paths on one physical device
	Hung  bool   // it is given pointers, but not waited for; see [FS.MarkHung]
	// Failed: it has failed or is not open. It is given pointers, but hardly waited for.
	Failed bool

	drained bool // it is given pointers, but a restore may not read them
}

// Contents says what a mirror holds.
type Contents struct {
	// Names are the files and folders of the directory that are changed through the [FS].
	Names []string
	// Identity is stored encrypted; see [FS.SetIdentity].
	Identity []byte
	// Restores counts how often the directory was restored from a mirror; see [Restores].
	Restores uint64
}

const identityName = "identity"

// ErrTooFewDisks is why [Choose] returns no disk.
var ErrTooFewDisks = errors.New("a mirror needs working disks on two devices besides that of the metadata")

// generation is one attached mirror.
type generation struct {
	disk    Disk
	all     []Disk            // that have pointers
	told    map[string]string // the paths that were ever among all, each with its last UUID
	names   []string          // see Contents
	pointer pointer
	// root keeps operations on the disk even if it is unmounted lazily.
	root   *os.Root
	dir    *os.File // root as a file, so that revoke needs no new descriptor
	lock   *os.File // see LockPath
	copies sync.Map // *file → *os.File
	ending sync.Once

	building sync.WaitGroup // steps of Attach
	copied   atomic.Uint64  // entries that they have been through
	doubt    error          // why it may not be restorable; guarded by FS.mu
}

// Choose returns the disks that can hold the mirror of a directory on a drive: those on another
// drive, if a third one can hold the key. Disks that hang or have failed hold neither.
func Choose(disks []Disk, dirDrive uint64) (able []Disk) {
	disks = slices.DeleteFunc(Responding(disks), func(d Disk) bool { return d.Failed })
	for _, d := range disks {
		for _, other := range disks {
			if d.Drive != dirDrive && other.Drive != dirDrive && other.Drive != d.Drive {
				able = append(able, d)
				break
			}
		}
	}
	return able
}

// Attach copies the directory to a disk and mirrors it from then on. Changes wait while the files
// other than tables are copied. all are the disks for the pointers. Calls of Attach, Repoint,
// SetIdentity, Detach and End must not overlap.
func (m *FS) Attach(to Disk, all []Disk, c Contents) error {
	previous, err := newestPointer(m.MarkHung(all))
	if err != nil {
		return m.failed(to, err)
	}
	g := &generation{disk: to, told: map[string]string{}, names: c.Names, pointer: pointer{Generation: rand.Text(), Key: []byte(rand.Text()), Restores: c.Restores}}
	g.pointFrom(all)
	m.made.Store(g.pointer.Generation, true)
	path := filepath.Join(to.Path, folder, g.pointer.Generation)
	tree := treeCopy{from: m.dir, names: c.Names, visited: func() { g.copied.Add(1) }}
	if previous.Generation != "" {
		tree.earlier = filepath.Join(to.Path, folder, previous.Generation)
	}
	err = m.unlessHung(g, func() error {
		if err := g.open(path); err != nil {
			return err
		}
		tree.to = g.root
		return tree.tables()
	})
	if err == nil {
		err = m.switchTo(g, tree, c.Identity)
	}
	if err != nil {
		discarded := m.unlessHung(&generation{disk: to}, func() error {
			g.building.Wait()
			return errors.Join(g.close(), os.RemoveAll(path))
		})
		if errors.Is(discarded, errHung) {
			discarded = nil // it follows when the disk returns
		}
		return m.failed(to, errors.Join(err, discarded))
	}
	m.log.Info("the metadata is mirrored", "disk", to.Path)
	m.removeOthers(all, g.pointer.Generation)
	return nil
}

// pointFrom sets the disks that get pointers.
func (g *generation) pointFrom(all []Disk) {
	g.all = all
	for _, d := range all {
		g.told[d.Path] = d.UUID
	}
}

func (g *generation) open(path string) (err error) {
	if err := errors.Join(ignoreExisting(os.Mkdir(filepath.Dir(path), 0o700)), os.Mkdir(path, 0o700)); err != nil {
		return err
	}
	g.lock, err = os.Open(LockPath(g.disk.Path))
	if err != nil {
		return err
	}
	if err := unix.Flock(int(g.lock.Fd()), unix.LOCK_SH); err != nil {
		return err
	}
	g.root, err = os.OpenRoot(path)
	if err != nil {
		return err
	}
	g.dir, err = g.root.Open(".")
	return err
}

// revoke makes sure that the generation is never restored. If too few disks take a pointer, it removes
// the generation's identity, which works without descriptors and on a full or unmounted disk.
func (m *FS) revoke(g *generation) error {
	err := storePointers(m.mark(g.all), pointer{Restores: g.pointer.Restores}, Disk{}, m.quorum(g))
	if err == nil {
		return nil
	}
	for _, failed := range eachDisk([]Disk{g.disk}, func(Disk) error {
		return errors.Join(ignoreMissing(unix.Unlinkat(int(g.dir.Fd()), identityName, 0)), g.dir.Sync())
	}) {
		if failed == nil {
			return nil
		}
		err = errors.Join(err, failed)
	}
	return err
}

var errNotRevoked = errors.New("too few data disks can record that the metadata mirror is out of date")

// revokeOrHalt is revoke for a generation that misses the next change. If it fails, so does every
// later sync: a restore would take the generation for exact, and lose what was acknowledged.
func (m *FS) revokeOrHalt(g *generation) error {
	err := m.revoke(g)
	if err != nil {
		m.Halt(fmt.Errorf("%w, so no change is accepted; bring back the node's disks and start it again", errNotRevoked))
	}
	return err
}

// Halt has every later sync fail, so that no more changes are acknowledged.
func (m *FS) Halt(why error) { m.halted.CompareAndSwap(nil, &why) }

// switchTo completes a generation and makes it the mirror, while no file changes.
func (m *FS) switchTo(g *generation, tree treeCopy, identity []byte) error {
	m.changes.Lock()
	defer m.changes.Unlock()
	open := m.namedFiles()
	err := m.unlessHung(g, func() error {
		if err := errors.Join(tree.all(), g.setIdentity(identity), syncParents(g.root.Name())); err != nil {
			return err
		}
		for f, name := range open {
			if err := g.openCopy(f, name); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := writePointers(m.mark(g.all), g.pointer, g.disk); err != nil {
		return errors.Join(err, m.revokeOrHalt(g))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.current.Store(g)
	m.problem = nil
	return nil
}

// namedFiles returns the files that are open for writing and have a name.
func (m *FS) namedFiles() map[*file]string {
	m.mu.Lock()
	defer m.mu.Unlock()
	names := map[*file]string{}
	for f := range m.open {
		if f.name != "" {
			names[f] = f.name
		}
	}
	return names
}

// Repoint writes the pointers to another set of disks.
func (m *FS) Repoint(all []Disk) {
	m.changes.Lock()
	g := m.current.Load()
	var err error
	if g != nil {
		g.pointFrom(all)
		err = writePointers(m.MarkHung(all), g.pointer, g.disk)
	}
	m.changes.Unlock()
	if err != nil {
		m.Detach(err)
	} else if g != nil {
		m.removeOthers(all, g.pointer.Generation) // a disk may have returned with one
	}
}

// Check ends a mirror that has lost files, and replaces lost pointers. It has
// [FS.Disk] report a mirror whose disk, or all disks that hold its key, have failed or are
// missing. That one is kept, because they may still be readable.
func (m *FS) Check(disks []Disk, dirDrive uint64) {
	g := m.current.Load()
	if g == nil {
		return
	}
	m.verify(g)
	able := slices.ContainsFunc(Choose(disks, dirDrive), func(d Disk) bool { return d.Path == g.disk.Path })
	if able && !m.isNamed(g, disks) {
		m.Repoint(disks)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	g.doubt = nil
	if !able {
		g.doubt = fmt.Errorf("mirror on %s: %w", g.disk.Path, ErrTooFewDisks)
	}
}

// SetIdentity replaces the identity in the mirror.
func (m *FS) SetIdentity(identity []byte) {
	_ = m.mirrored(func() error { return nil }, func(g *generation) error { return g.setIdentity(identity) })
}

// Detach ends the mirror for a reason. Later changes are not mirrored.
func (m *FS) Detach(why error) {
	m.changes.RLock()
	defer m.changes.RUnlock()
	if g := m.current.Load(); g != nil {
		m.abandon(g, why)
	}
}

// End ends a mirror that is no longer needed, and frees its space.
func (m *FS) End() {
	m.changes.Lock()
	g := m.current.Load()
	revoked := g != nil && m.revoke(g) == nil
	if revoked {
		m.current.Store(nil)
	}
	m.changes.Unlock()
	if revoked {
		m.log.Info("the metadata mirror is no longer needed there", "disk", g.disk.Path)
		_ = g.close() // nothing in it counts
		m.removeOthers(g.all, "")
	}
}

// Close releases the mirror, which stays exact. No file may be changed afterwards.
func (m *FS) Close() error {
	if g := m.current.Swap(nil); g != nil {
		return g.close()
	}
	return nil
}

// abandon ends a mirror. No caller returns before the pointers say so, or syncs fail.
func (m *FS) abandon(g *generation, why error) {
	g.ending.Do(func() {
		why = m.failed(g.disk, errors.Join(why, m.revokeOrHalt(g)))
		m.log.Error("the metadata is no longer mirrored", "err", why)
		m.current.CompareAndSwap(g, nil)
		go g.close() // it may hang
	})
}

func (m *FS) failed(d Disk, err error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.problem = fmt.Errorf("mirror on %s: %w", d.Path, err)
	return m.problem
}

func (g *generation) setIdentity(identity []byte) error {
	sealed := offsite.NewKey(g.pointer.Key).Pack(nil, identity, identityName)
	if err := g.root.WriteFile(identityName+".new", sealed, 0o600); err != nil {
		return err
	}
	if err := syncPath(g.root, identityName+".new"); err != nil {
		return err
	}
	return errors.Join(g.root.Rename(identityName+".new", identityName), syncPath(g.root, "."))
}

func (g *generation) openCopy(f *file, name string) error {
	c, err := g.root.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err == nil {
		g.copies.Store(f, c)
	}
	return err
}

func (g *generation) closeCopy(f *file) error {
	if c, ok := g.copies.LoadAndDelete(f); ok {
		return c.(*os.File).Close()
	}
	return nil
}

func (g *generation) close() (err error) {
	g.copies.Range(func(_, c any) bool {
		_ = c.(*os.File).Close() // all that counts was synced; a later write fails
		return true
	})
	for _, f := range []*os.File{g.dir, g.lock} {
		if f != nil {
			err = errors.Join(err, f.Close())
		}
	}
	if g.root != nil {
		err = errors.Join(err, g.root.Close())
	}
	return err
}

func ignoreExisting(err error) error {
	if errors.Is(err, os.ErrExist) {
		return nil
	}
	return err
}
