package mirror

import (
	"errors"
	"slices"
	"time"
)

const (
	// stallAfter is how long a change waits for the mirror before that is reported. Raft gives up
	// on a write after as long.
	stallAfter = 3 * time.Second
	// hangTimeout is how long a change waits for the mirror before it goes on without it.
	hangTimeout = 10 * time.Second
	// copyTimeout is how long [FS.Attach] waits for one file, even if no probe watches the disk.
	copyTimeout = 30 * time.Second
	// hangInterval is how often [FS.Attach] asks whether the disk that it waits for hangs.
	hangInterval = 100 * time.Millisecond
)

var errHung = errors.New("the disk does not respond")

// stall is a change that waits for the mirror.
type stall struct {
	path  string
	since time.Time
}

// Stall returns for how long changes have been waiting for the mirror, and the path of its disk.
// It returns 0 if they flow.
func (m *FS) Stall() (stalled time.Duration, path string) {
	if s := m.stall.Load(); s != nil {
		return time.Since(s.since), s.path
	}
	return 0, ""
}

// Hung reports whether the disk at a path completes no writes. It waits for no I/O.
func (m *FS) Hung(path string) bool {
	m.mu.Lock()
	overdue := len(m.overdue[path])
	m.mu.Unlock()
	return overdue > 0 || m.probe(path)
}

// Replaced says that a path has another disk now, which the operations that hang do not concern.
func (m *FS) Replaced(path string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.overdue, path)
}

// MarkHung returns the disks with [Disk.Hung] set for those on a drive that hangs.
func (m *FS) MarkHung(disks []Disk) []Disk {
	hung := map[uint64]bool{}
	for _, d := range disks {
		hung[d.Drive] = hung[d.Drive] || m.Hung(d.Path)
	}
	marked := slices.Clone(disks)
	for i, d := range marked {
		marked[i].Hung = hung[d.Drive]
	}
	return marked
}

// Responding leaves out the disks that hang.
func Responding(disks []Disk) []Disk {
	return slices.DeleteFunc(slices.Clone(disks), func(d Disk) bool { return d.Hung })
}

// await returns when the mirror has the change, or the pointers no longer name the mirror.
func (m *FS) await(g *generation, done <-chan error) {
	began := time.Now()
	returned, err := receive(done, m.stallAfter)
	if !returned {
		s := &stall{g.disk.Path, began}
		m.stall.CompareAndSwap(nil, s)
		defer m.stall.CompareAndSwap(s, nil)
		returned, err = receive(done, m.hangTimeout-m.stallAfter)
	}
	if !returned {
		m.hungUntil(done, g.disk.Path)
		err = errHung
	}
	if err != nil {
		m.abandon(g, err)
	}
}

func receive(done <-chan error, limit time.Duration) (returned bool, err error) {
	late := time.NewTimer(limit)
	defer late.Stop()
	select {
	case err := <-done:
		return true, err
	case <-late.C:
		return false, nil
	}
}

// hungUntil counts a disk as hung until an operation on it returns.
func (m *FS) hungUntil(done <-chan error, path string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.overdue[path] = append(m.overdue[path], done)
	go func() {
		<-done
		m.mu.Lock()
		defer m.mu.Unlock()
		m.overdue[path] = slices.DeleteFunc(m.overdue[path], func(other <-chan error) bool { return other == done })
	}()
}

// unlessHung runs a step of building a generation, which may take long, and stops waiting for it
// if the disk hangs or the copy stands still. The step then goes on, so the generation must never get a pointer.
func (m *FS) unlessHung(g *generation, step func() error) error {
	done := make(chan error, 1)
	g.building.Go(func() { done <- step() })
	copied, since := g.copied.Load(), time.Now()
	for {
		returned, err := receive(done, hangInterval)
		if returned {
			return err
		}
		if now := g.copied.Load(); now != copied {
			copied = now
			since = time.Now()
		}
		if m.Hung(g.disk.Path) || time.Since(since) > m.copyTimeout {
			m.hungUntil(done, g.disk.Path)
			return errHung
		}
	}
}
