package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/journal"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// openDisks opens the disks that are at the configured paths. A disk that does not open,
// because it failed or is not mounted, is left out and reported: the others serve. See
// "Disks" in the package's comment.
func (n *Node) openDisks() error {
	n.paths = newDiskPaths(n.cfg.Disks)
	n.paths.tables = disk.NewTableCache()
	n.onClose(func() error { n.paths.tables.Unref(); return nil })
	n.data = data.NewServer(n.fabric, n.log)
	n.data.Simulated = n.opts.Credentials == nil
	n.onClose(func() error { return n.data.Close(!n.killed.Load()) })
	n.holders = journal.NewServer(n.fabric, cmp.Or(n.opts.MetaFS, vfs.Default), filepath.Join(n.cfg.Dir, "journals"), n.log)
	n.onClose(func() error { return n.holders.Close(!n.killed.Load()) })
	n.onClose(n.dropOpenings)
	for _, p := range n.paths.all {
		err := n.identify(p)
		if p.empty && (n.cfg.FormatEmptyDisks || n.id.NewDir && within(n.cfg.Dir, p.Path)) {
			err = n.format(p)
		}
		if err == nil && !n.copiedElsewhere(p) {
			err = n.attach(p)
		}
		if store.Is(err, store.KindUnknownFormat) || store.Is(err, store.KindConflict) {
			return err
		}
		if err != nil && !p.empty { // only the root group knows whether an empty one is new
			n.leaveOut(p, err)
		}
	}
	rpc.DisksReplace.Handle(n.fabric, n.serveReplaceDisk)
	rpc.DisksAdd.Handle(n.fabric, n.serveAddDisk)
	rpc.DisksReopen.Handle(n.fabric, n.serveReopenDisk)
	return nil
}

// within reports whether path lies below dir.
func within(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(rel)
}

// verifyOneIn is how many shards are written for one that is read back from the
// device. That takes 0.4 ms for 4 KiB and 25 ms for 8 MiB on an SSD that writes as much
// in 1.2 and 40 ms, and a turn more on a hard disk, so all of them together hardly
// notice; a device that always lies is found out after 3,000 writes.
const verifyOneIn = 1000

// format makes a new disk at an empty path.
func (n *Node) format(p *diskPath) error {
	var id disk.Identity
	if _, err := rand.Read(id.UUID[:]); err != nil {
		return err
	}
	if err := n.opts.Volume(p.Path).Format(id); err != nil {
		return err
	}
	n.log.Info("a new disk is formatted", "disk", p.Path)
	return n.identify(p)
}

// attach opens the disk at a path and serves it.
func (n *Node) attach(p *diskPath) error { return n.attachWith(p, false) }

// attachWith is attach; with ignoreMark it also opens a disk that is marked as failed.
func (n *Node) attachWith(p *diskPath, ignoreMark bool) error {
	o, err := n.openDisk(p, ignoreMark)
	if err != nil {
		return p.failedToOpen(err)
	}
	d := o.disk
	if o.marked { // the superblock has the mark now, until the disk is verified
		if err := n.forgetFailure(p.found.UUID); err != nil {
			return p.failedToOpen(errors.Join(err, n.holders.Remove(d), d.Close()))
		}
	}
	if st, err := d.Stats(); err == nil && st.Rebuilt {
		n.log.Warn("a disk's index was damaged and has been rebuilt from its segments", "disk", p.Path, "shards", st.Shards)
	}
	p.open = d
	n.data.Add(d, p.Path, diskClass(p.Class))
	if o.journalErr == nil {
		n.markGivenUp(d.FS()) // a recovery may have run while the disk was opening
	}
	p.journalWaits = errors.Is(o.journalErr, errHistoryUnknown)
	switch err := o.journalErr; {
	case store.Is(err, store.KindUnknownFormat):
		return err
	case diskfs.Transient(err):
		n.detach(p)
		return p.failedToOpen(err)
	case err != nil && !p.journalWaits:
		n.log.Error("cannot open a disk's journal; the disk runs without one", "disk", p.Path, "err", err)
	}
	p.problem, p.openErr = "", nil
	return nil
}

// failedToOpen records an error and when to try again, and returns it.
func (p *diskPath) failedToOpen(err error) error {
	pause := reopenAfter
	if diskfs.Transient(err) || diskfs.Full(err) || errors.Is(err, errNoResponse) {
		pause = resumeAfter
	}
	p.openErr, p.retryAt = err, time.Now().Add(pause)
	return err
}

// detach stops serving a disk, and writes nothing more to it.
func (n *Node) detach(p *diskPath) {
	if err := errors.Join(n.holders.Remove(p.open), n.data.Remove(p.open)); err != nil {
		n.log.Warn("cannot close a disk", "disk", p.Path, "err", err)
	}
	p.open = nil
}

func diskClass(s string) placement.DiskClass {
	switch s {
	case "hdd":
		return placement.DiskHDD
	case "archive":
		return placement.DiskArchive
	}
	return placement.DiskSSD
}

// registerDisks tells the root group of the node, its paths and its disks, and the disks
// of their numbers. The caller holds the turn.
func (n *Node) registerDisks(ctx context.Context) error {
	reply, err := n.register(ctx)
	if err == nil {
		err = n.adoptDisks(reply)
	}
	n.paths.unregistered = err != nil
	if n.isReady() {
		n.scrubber.Refresh()
	}
	return err
}

// adoptDisks tells the disks the numbers that the root gave them. A disk of
// another cluster is refused.
func (n *Node) adoptDisks(r *pb.RegisterReply) error {
	var errs []error
	for i, d := range n.data.Disks() {
		if i < len(r.Disks) {
			errs = append(errs, n.data.Adopt(d, [16]byte(r.ClusterId), placement.DiskID(r.Disks[i])))
		}
	}
	return errors.Join(errs...)
}

// disksAt describes the disks that a node which wants to join has at its paths.
func disksAt(paths []config.Disk) (rows []*pb.DiskRow) {
	for _, p := range paths {
		if id, err := identifyAt(p.Path); err == nil { // the node reports the others when it runs
			rows = append(rows, &pb.DiskRow{Id: uint32(id.Disk), Uuid: id.UUID[:]})
		}
	}
	return rows
}

// heartbeat describes the node, once it is registered.
func (n *Node) heartbeat() *pb.HeartbeatRequest {
	select {
	case <-n.registered:
	default:
		return nil
	}
	beats := n.data.Beats()
	n.holders.Tell(beats)
	if probes := n.writeProbes.Load(); probes != nil {
		probes.noteReadOnly(beats)
	}
	r := &pb.HeartbeatRequest{Node: uint32(n.id.Node), Incarnation: n.id.Incarnation[:], Disks: beats}
	for _, g := range n.Groups() {
		if !g.IsLeader() {
			continue
		}
		led := &pb.LedGroup{Group: uint32(g.ID()), Term: g.Stats().Term}
		for _, m := range g.Members() {
			if m.Voter {
				led.Voters = append(led.Voters, uint32(m.Node))
			}
		}
		r.Led = append(r.Led, led)
	}
	if blocked := n.paths.blocked.Load(); blocked != nil {
		r.BlockedDisks = *blocked
	}
	if used := n.fallbacks.Load(); used != nil {
		r.UsedFallbacks = *used
	}
	if n.isReady() {
		r.Slowdown = n.blobs.Slowdown()
		if began, ok := n.blobs.OldestRead(); ok {
			r.OldestReadMs = began.UnixMilli()
		}
	}
	return r
}

func nodeID(r *pb.NodeRow) placement.NodeID         { return placement.NodeID(r.Id) }
func memberNode(m *pb.GroupMember) placement.NodeID { return placement.NodeID(m.Node) }
