package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// If both halves of a split are recovered, they issue the same volume ids and epochs. A disk of the
// discarded half can be reopened for its shards, but its journal would pass for that of other
// volumes. So a disk records the nodes that its recoveries gave up, each as an empty file, and its
// journal opens only in a cluster that has removed all of them. A mark also names its generation, and
// is void in a later one, whose numbers are all new. A restore can therefore bring those nodes back.

const (
	gaveUpMark = "GAVE-UP-%d-IN-%d" // node, generation
	// foreignMark keeps a journal closed after this cluster has removed those nodes too.
	foreignMark = "FOREIGN-JOURNAL"

	// markTimeout is how long a recovery waits for a disk. One that hangs is marked when it resumes.
	markTimeout = 2 * time.Second
)

var (
	errForeignJournal = errors.New("it was written in the other half of a split cluster")
	errHistoryUnknown = errors.New("the cluster map must first show that it belongs to this cluster")
)

// markDisksGivenUp records the given-up nodes on all open disks.
func (s *diskSet) markDisksGivenUp() {
	var marks sync.WaitGroup
	for _, d := range s.data.Disks() {
		marks.Go(func() { s.markGivenUp(d.FS()) })
	}
	done := make(chan struct{})
	go func() {
		marks.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(markTimeout):
	}
}

func (s *diskSet) markGivenUp(dir diskfs.FS) {
	nodes := s.fence.givenUp.nodes()
	if len(nodes) == 0 {
		return
	}
	era, err := s.stored.recordedEra()
	for _, id := range nodes {
		if err == nil {
			err = createMark(dir, fmt.Sprintf(gaveUpMark, id, era))
		}
	}
	if err != nil {
		s.log.Warn("cannot record the given-up nodes on a disk", "err", err)
	}
}

func (g *givenUp) nodes() []placement.NodeID {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Collect(maps.Keys(g.addrs))
}

func createMark(dir diskfs.FS, name string) error {
	f, err := dir.Create(name)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Close(), dir.SyncDir())
}

// checkDiskHistory returns nil if the journal in a disk's directory may be opened. It needs no map.
func (s *diskSet) checkDiskHistory(dir diskfs.FS) error {
	return s.matchMarks(dir, 0, func(id placement.NodeID) bool { return s.fence.blocks(id) || s.fence.givenUp.has(id) })
}

// openWaitingJournals opens the journals that waited for the cluster map. The caller holds the turn.
func (s *diskSet) openWaitingJournals(ctx context.Context) {
	for _, p := range s.paths.all {
		if p.open == nil || !p.journalWaits {
			continue
		}
		err := s.settleDiskHistory(ctx, p.open.FS())
		if err == nil {
			err = s.holders.Add(p.open)
		}
		p.journalWaits = errors.Is(err, errHistoryUnknown) || diskfs.Transient(err)
		if err != nil && !p.journalWaits {
			s.log.Error("cannot open a disk's journal; the disk runs without one", "disk", p.Path, "err", err)
		}
	}
}

// settleDiskHistory decides by the current map about a journal that got errHistoryUnknown. That
// error remains while the map cannot be read.
func (s *diskSet) settleDiskHistory(ctx context.Context, dir diskfs.FS) error {
	ctx, cancel := context.WithTimeout(ctx, registerTimeout)
	defer cancel()
	if s.root.Sync(ctx) != nil {
		return errHistoryUnknown
	}
	era := store.Era(s.root.View().Cluster().Era)
	err := s.matchMarks(dir, era, func(id placement.NodeID) bool {
		return s.root.View().Node(id).GetRemoved() || s.fence.givenUp.has(id)
	})
	if errors.Is(err, errHistoryUnknown) {
		return errors.Join(errForeignJournal, createMark(dir, foreignMark))
	}
	return err
}

// matchMarks removes the marks from before generation current, and fails unless the nodes of all
// others are gone. It then adds this node's marks.
func (s *diskSet) matchMarks(dir diskfs.FS, current store.Era, gone func(placement.NodeID) bool) error {
	names, err := dir.List()
	if err != nil {
		return err
	}
	if slices.Contains(names, foreignMark) {
		return errForeignJournal
	}
	for _, name := range names {
		var id placement.NodeID
		var era store.Era
		if _, err := fmt.Sscanf(name, gaveUpMark, &id, &era); err != nil || gone(id) {
			continue
		}
		if era >= current {
			return errHistoryUnknown
		}
		if err := dir.Remove(name); err != nil {
			return err
		}
	}
	s.markGivenUp(dir)
	return nil
}
