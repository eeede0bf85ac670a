package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/placement"
)

// If both halves of a split are recovered, they issue the same volume ids and epochs. A disk of the
// discarded half can be reopened for its shards, but its journal would pass for that of other
// volumes. So a disk records the nodes that its recoveries gave up, each as an empty file, and its
// journal opens only in a cluster that has removed all of them.

const (
	gaveUpPrefix = "GAVE-UP-"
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
func (n *Node) markDisksGivenUp() {
	var marks sync.WaitGroup
	for _, d := range n.data.Disks() {
		marks.Go(func() { n.markGivenUp(d.FS()) })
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

func (n *Node) markGivenUp(dir diskfs.FS) {
	for _, id := range n.fence.givenUp.nodes() {
		if err := createMark(dir, fmt.Sprint(gaveUpPrefix, uint32(id))); err != nil {
			n.log.Warn("cannot record a given-up node on a disk", "peer", id, "err", err)
		}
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
func (n *Node) checkDiskHistory(dir diskfs.FS) error {
	return n.matchMarks(dir, func(id placement.NodeID) bool { return n.fence.blocks(id) || n.fence.givenUp.has(id) })
}

// openWaitingJournals opens the journals that waited for the cluster map. The caller holds the turn.
func (n *Node) openWaitingJournals(ctx context.Context) {
	for _, p := range n.paths.all {
		if p.open == nil || !p.journalWaits {
			continue
		}
		err := n.settleDiskHistory(ctx, p.open.FS())
		if err == nil {
			err = n.holders.Add(p.open)
		}
		p.journalWaits = errors.Is(err, errHistoryUnknown) || diskfs.Transient(err)
		if err != nil && !p.journalWaits {
			n.log.Error("cannot open a disk's journal; the disk runs without one", "disk", p.Path, "err", err)
		}
	}
}

// settleDiskHistory decides by the current map about a journal that got errHistoryUnknown. That
// error remains while the map cannot be read.
func (n *Node) settleDiskHistory(ctx context.Context, dir diskfs.FS) error {
	ctx, cancel := context.WithTimeout(ctx, registerTimeout)
	defer cancel()
	if n.root.Sync(ctx) != nil {
		return errHistoryUnknown
	}
	err := n.matchMarks(dir, func(id placement.NodeID) bool {
		return n.root.View().Node(id).GetRemoved() || n.fence.givenUp.has(id)
	})
	if errors.Is(err, errHistoryUnknown) {
		return errors.Join(errForeignJournal, createMark(dir, foreignMark))
	}
	return err
}

// matchMarks fails unless all nodes that a disk has given up are gone. It then adds this node's.
func (n *Node) matchMarks(dir diskfs.FS, gone func(placement.NodeID) bool) error {
	names, err := dir.List()
	if err != nil {
		return err
	}
	if slices.Contains(names, foreignMark) {
		return errForeignJournal
	}
	for _, name := range names {
		number, isMark := strings.CutPrefix(name, gaveUpPrefix)
		id, err := strconv.ParseUint(number, 10, 32)
		if isMark && err == nil && !gone(placement.NodeID(id)) {
			return errHistoryUnknown
		}
	}
	n.markGivenUp(dir)
	return nil
}
