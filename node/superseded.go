package node

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// A directory from before a restore must not run: it would acknowledge writes that the restored cluster
// never sees, and collect that cluster's data as garbage. The node learns of the restore from the
// generation on one of its disks, or from a peer (superseded_peers.go). It records nothing, so an
// operator can still give the restore up.

// supersededError names the disk or peer that shows a restore.
func (n *Node) supersededError(witness string, era store.Era) error {
	return conflict("run node",
		fmt.Errorf("%s is from before a restore of the cluster: %s is in the later generation %d", n.cfg.Dir, witness, era),
		"start the node with its restored directory; if it has none, move "+identityFile+" and meta away and run `cairn join` with a new token; "+
			`to go back instead, see "Giving up a restore" in docs/operate/backup.md`)
}

// restoredIn returns the generation that a restore has left on a disk of this cluster, or 0. A disk
// that cannot be read is reported where it is opened.
func (n *Node) restoredIn(d config.Disk) store.Era {
	if _, err := os.Stat(filepath.Join(d.Path, eraFile)); err != nil {
		return 0
	}
	_, era, err := survivingDisks(&config.Config{Disks: []config.Disk{d}}, n.id)
	if err != nil {
		return 0
	}
	// A disk of the discarded half of a split has that half's generation, and may be reopened.
	files, _ := os.ReadDir(d.Path)
	recovered := slices.ContainsFunc(files, func(f os.DirEntry) bool {
		var lost placement.NodeID
		var in store.Era
		_, err := fmt.Sscanf(f.Name(), gaveUpMark, &lost, &in)
		return err == nil && in == era
	})
	if recovered {
		return 0
	}
	return era
}

// restoreMark is the generation of the disk at a path.
type restoreMark struct {
	path string
	era  store.Era
}

// latestRestore returns the latest generation on the disks, and whether all of them have responded.
func (n *Node) latestRestore() (latest restoreMark, complete bool) {
	disks := n.Disks()
	marks := make(chan restoreMark, len(disks))
	for _, d := range disks {
		go func() { marks <- restoreMark{d.Path, n.restoredIn(d)} }() // not awaited: the disk may hang
	}
	timeout := time.After(markTimeout)
	for range disks {
		select {
		case m := <-marks:
			if m.era > latest.era {
				latest = m
			}
		case <-timeout:
			return latest, false
		}
	}
	return latest, true
}

// checkIdentityIsCurrent runs before the node opens anything. A node that has joined may not have
// recorded its generation, and is left to checkMapIsCurrent.
func (n *Node) checkIdentityIsCurrent() error {
	if !n.id.Founder && n.id.Era == 0 {
		return nil
	}
	if m, _ := n.latestRestore(); m.era > n.id.Era {
		return n.supersededError("its disk "+m.path, m.era)
	}
	return nil
}

// checkMapIsCurrent fails if the node's cluster is in an earlier generation than a disk.
func (n *Node) checkMapIsCurrent(ctx context.Context, m restoreMark) error {
	if m.era <= n.knownEra() {
		return nil
	}
	if err := n.root.Wait(ctx, func(v *root.View) bool { return v.Cluster().Formed }); err != nil {
		return err
	}
	if m.era <= n.knownEra() {
		return nil
	}
	return n.supersededError("its disk "+m.path, m.era)
}

// knownEra returns the latest generation that the node has been in.
func (n *Node) knownEra() store.Era {
	return max(n.id.Era, n.fence.history.current(), store.Era(n.root.View().Cluster().Era))
}

// watchRestoredDisks repeats the check when disks are opened, until ctx ends.
func (n *Node) watchRestoredDisks(ctx context.Context) error {
	var checked map[placement.DiskID]*disk.Disk
	hung := retry.Exponential(time.Second, time.Hour)
	for retry.Sleep(ctx, pathInterval) == nil {
		open := n.disks.data.ByID()
		if maps.Equal(open, checked) {
			continue
		}
		mark, complete := n.latestRestore()
		if err := n.checkMapIsCurrent(ctx, mark); err != nil {
			return err
		}
		if complete {
			checked = open
		} else if hung.Wait(ctx) != nil {
			break
		}
	}
	return nil
}
