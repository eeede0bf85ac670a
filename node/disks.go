package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"path/filepath"
	"sync/atomic"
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

// diskSet opens, watches and registers the data disks of a node. See "Disks" in the package's comment.
type diskSet struct {
	*member
	admit    func(path string, uuid [16]byte) error           // runs before a disk is opened
	register func(context.Context) (*pb.RegisterReply, error) // tells the root group of the node and its disks
	changed  func()                                           // follows each registration, once the node is ready

	// These are set by open.
	paths   *diskPaths
	data    *data.Server
	holders *journal.Server

	journalsOn  atomic.Pointer[JournalFinder] // nil until the volumes have started
	withAdded   atomic.Pointer[[]config.Disk] // see configured
	writeProbes atomic.Pointer[writeProbes]   // nil until they are started
}

// open opens the disks that are at the configured paths. A disk that does not open,
// because it failed or is not mounted, is left out and reported: the others serve. See
// "Disks" in the package's comment.
func (s *diskSet) open() error {
	s.paths = newDiskPaths(s.cfg.Disks)
	s.paths.tables = disk.NewTableCache()
	s.data = data.NewServer(s.fabric, s.log)
	s.data.Retries = s.retries
	s.data.Simulated = s.opts.Credentials == nil
	s.holders = journal.NewServer(s.fabric, cmp.Or(s.opts.MetaFS, vfs.Default), filepath.Join(s.cfg.Dir, "journals"), s.log)
	s.holders.Retries = s.retries
	s.onClose(s.close)
	for _, p := range s.paths.all {
		err := s.identify(p)
		if p.empty && (s.cfg.FormatEmptyDisks || s.id.NewDir && within(s.cfg.Dir, p.Path)) {
			err = s.format(p)
		}
		if err == nil && !s.copiedElsewhere(p) {
			err = s.attach(p)
		}
		if store.Is(err, store.KindUnknownFormat) || store.Is(err, store.KindConflict) {
			return err
		}
		if err != nil && !p.empty { // only the root group knows whether an empty one is new
			s.leaveOut(p, err)
		}
	}
	rpc.DisksReplace.Handle(s.fabric, s.serveReplaceDisk)
	rpc.DisksAdd.Handle(s.fabric, s.serveAddDisk)
	rpc.DisksReopen.Handle(s.fabric, s.serveReopenDisk)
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
func (s *diskSet) format(p *diskPath) error {
	var id disk.Identity
	rand.Read(id.UUID[:]) // never fails
	if err := s.opts.Volume(p.Path).Format(id); err != nil {
		return err
	}
	s.log.Info("a new disk is formatted", "disk", p.Path)
	return s.identify(p)
}

// attach opens the disk at a path and serves it.
func (s *diskSet) attach(p *diskPath) error { return s.attachWith(p, false) }

// attachWith is attach; with ignoreMark it also opens a disk that is marked as failed.
func (s *diskSet) attachWith(p *diskPath, ignoreMark bool) error {
	o, err := s.openDisk(p, ignoreMark)
	if err != nil {
		return p.failedToOpen(err)
	}
	d := o.disk
	if o.marked { // the superblock has the mark now, until the disk is verified
		if err := s.stored.forgetFailure(p.found.UUID); err != nil {
			return p.failedToOpen(errors.Join(err, s.holders.Withdraw(d)(), d.Close()))
		}
	}
	if st, err := d.Stats(); err == nil && st.Rebuilt {
		s.log.Warn("a disk's index was damaged and has been rebuilt from its segments", "disk", p.Path, "shards", st.Shards)
	}
	p.open = d
	p.noteDevice() // it may have been plugged in elsewhere
	s.data.Add(d, p.Path, diskClass(p.Class))
	if o.journalErr == nil {
		s.markGivenUp(d.FS()) // a recovery may have run while the disk was opening
	}
	p.journalWaits = errors.Is(o.journalErr, errHistoryUnknown)
	switch err := o.journalErr; {
	case store.Is(err, store.KindUnknownFormat):
		return err
	case diskfs.Transient(err):
		s.detach(p)
		return p.failedToOpen(err)
	case err != nil && !p.journalWaits:
		s.log.Error("cannot open a disk's journal; the disk runs without one", "disk", p.Path, "err", err)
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

// detach stops serving a disk, and writes nothing more to it. Closing waits for the disk's running
// calls, so one that hangs is closed when they return. Its lock keeps it from being opened until then.
func (s *diskSet) detach(p *diskPath) {
	hangs := s.data.Hung(p.Path)
	closeJournal := s.holders.Withdraw(p.open)
	closeShards := s.data.Withdraw(p.open)
	p.open = nil
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		err := errors.Join(closeJournal(), closeShards())
		if err != nil {
			s.log.Warn("cannot close a disk", "disk", p.Path, "err", err)
		}
	}()
	if !hangs {
		responds(closed)
	}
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
func (s *diskSet) registerDisks(ctx context.Context) error {
	reply, err := s.register(ctx)
	if err == nil {
		err = s.adoptDisks(reply)
	}
	s.paths.registered = s.paths.states()
	s.paths.unregistered = err != nil
	if s.isReady() {
		s.changed()
	}
	return err
}

// reregister is registerDisks for a caller that does not hold the turn.
func (s *diskSet) reregister(ctx context.Context) error {
	if err := s.paths.lock(ctx); err != nil {
		return err
	}
	defer s.paths.unlock()
	return s.registerDisks(ctx)
}

// adoptDisks tells the disks the numbers that the root gave them. A disk of
// another cluster is refused.
func (s *diskSet) adoptDisks(r *pb.RegisterReply) error {
	var errs []error
	for i, d := range s.data.Disks() {
		if i < len(r.Disks) {
			errs = append(errs, s.data.Adopt(d, [16]byte(r.ClusterId), placement.DiskID(r.Disks[i])))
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

func nodeID(r *pb.NodeRow) placement.NodeID         { return placement.NodeID(r.Id) }
func memberNode(m *pb.GroupMember) placement.NodeID { return placement.NodeID(m.Node) }

// hangs reports whether the probe of the disk at a path has stalled.
func (s *diskSet) hangs(path string) bool {
	return s.writeProbes.Load() != nil && s.data.Hung(path) // the probes start after s.data is set
}
