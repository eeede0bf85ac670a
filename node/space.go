package node

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/space"
)

// reclaimInterval is how often a disk that is short of space is compacted.
const reclaimInterval = time.Second

// openSpace starts what measures and reclaims the space of this node.
func (n *Node) openSpace(ctx context.Context) {
	n.space = space.NewMeter(n.fabric, n.root.View(), n.root.Live())
	n.onClose(func() error { n.space.Close(); return nil })
	space.Serve(n.fabric, n.spaceReport, n.readsReport)
	var metaFS uint64
	if n.opts.MetaFS == nil {
		metaFS = disk.FilesystemOf(metaDir(n.cfg))
	}
	n.protectMetadata(metaFS)
	n.running.Go(func() {
		var compactions sync.WaitGroup
		defer compactions.Wait()
		for retry.Sleep(ctx, reclaimInterval); ctx.Err() == nil; retry.Sleep(ctx, reclaimInterval) {
			n.protectMetadata(metaFS)
			for _, d := range n.disks.data.Disks() {
				if s, err := d.Space(); err == nil && s.Compactable > 0 {
					// A failure is logged by the disk's regular maintenance, and shown in its report.
					compactions.Go(func() { _ = d.Reclaim(ctx) })
				}
			}
		}
	})
}

// protectMetadata makes disks on the metadata's filesystem stop before the metadata is
// full: shards must not take the room that commands need.
func (n *Node) protectMetadata(metaFS uint64) {
	for _, d := range n.disks.data.Disks() {
		if metaFS != 0 && d.Filesystem() == metaFS {
			d.LeaveFree(int64(n.host.MinFree()))
		}
	}
}

func (n *Node) spaceReport() *space.Report {
	r := &space.Report{MetaFull: n.host.CheckFull()}
	if n.isReady() {
		r.Queued = n.worker.Reclaimable() // before the disks, or freed bytes could be missing from both
	}
	for id, d := range n.disks.data.ByID() {
		if d.Failed() != nil {
			continue
		}
		if s, err := d.Space(); err == nil {
			r.Disks = append(r.Disks, space.Disk{ID: id, Space: s})
		}
	}
	return r
}

func (n *Node) readsReport() *space.NodeReads {
	r := &space.NodeReads{}
	if n.isReady() {
		r.Oldest, r.Blobs = n.blobs.Reads()
	}
	return r
}

// Meter returns what measures the cluster's free space for this node.
func (n *Node) Meter() *space.Meter { return n.space }
