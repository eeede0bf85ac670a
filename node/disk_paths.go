package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// pathInterval is how often the paths are checked for disks that came or went.
	pathInterval = 500 * time.Millisecond
	// reopenAfter is how long a disk that failed to open is left alone.
	reopenAfter = 30 * time.Second
	// resumeAfter is the same for a disk that was only short of a resource.
	resumeAfter = 3 * time.Second
	// registerTimeout bounds one attempt to register a change.
	registerTimeout = 5 * time.Second
)

// diskPaths are the configured paths of a node's disks.
type diskPaths struct {
	// turn is a lock that can be held across calls to other nodes. It guards the rest.
	turn         chan struct{}
	all          []*diskPath
	registered   []pathState // at the last attempt to register
	unregistered bool        // that attempt failed

	life context.Context // ends when the disks begin to close
	end  context.CancelFunc

	blocked atomic.Pointer[[]uint32] // disks that the host keeps closed, for heartbeats
	devices atomic.Pointer[[]*pb.DeviceReport]

	tables *pebble.FileCache // shared by the disks' indexes
}

// diskPath is a configured path, the disk that belongs there, and the disk that is there.
type diskPath struct {
	config.Disk

	expected bool   // the path has had a disk, or may have
	uuid     []byte // of that disk; nil if it is not known which

	empty   bool          // there is no superblock
	found   disk.Identity // of the superblock
	open    *disk.Disk
	problem string // why no disk is open
	blocked bool   // that is a shortage or a permission

	openErr error // of the last attempt to open found
	retryAt time.Time
	touched <-chan struct{} // of a write that was given up; see checkResponds
	opening *opening        // that was not waited for

	device     *pb.DeviceReport // of the last disk that was found; it is replaced, never changed
	filesystem uint64           // that it was on; see filesystemAt

	journalWaits bool // the open disk got errHistoryUnknown
}

func newDiskPaths(configured []config.Disk) *diskPaths {
	paths := &diskPaths{turn: make(chan struct{}, 1)}
	paths.life, paths.end = context.WithCancel(context.Background())
	for _, c := range configured {
		paths.all = append(paths.all, &diskPath{Disk: c})
	}
	return paths
}

func (ps *diskPaths) lock(ctx context.Context) error {
	select {
	case ps.turn <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (ps *diskPaths) unlock() { <-ps.turn }

// openAt returns the path at which a disk is open, or nil.
func (ps *diskPaths) openAt(uuid []byte) *diskPath {
	for _, p := range ps.all {
		if p.open != nil && bytes.Equal(p.found.UUID[:], uuid) {
			return p
		}
	}
	return nil
}

// rows describes the paths for the node's row in the root group.
func (ps *diskPaths) rows() (rows []*pb.DiskPath) {
	for _, p := range ps.all {
		rows = append(rows, &pb.DiskPath{Path: p.Path, Expected: p.expected, Uuid: p.uuid, Problem: p.problem})
	}
	return rows
}

// pathState is what a registration reports of a path.
type pathState struct {
	expected bool
	uuid     string
	problem  string
	open     *disk.Disk
}

func (ps *diskPaths) states() (states []pathState) {
	for _, p := range ps.all {
		states = append(states, pathState{expected: p.expected, uuid: string(p.uuid), problem: p.problem, open: p.open})
	}
	return states
}

// needsRegistering reports whether the root group may lack a change, such as one that a canceled
// or failed command has left.
func (ps *diskPaths) needsRegistering() bool {
	return ps.unregistered || !slices.Equal(ps.registered, ps.states())
}

// remember makes the disks that are open the ones that belong at their paths. A path whose
// disk is open elsewhere stays expected: it may be the place of a disk that was swapped.
func (ps *diskPaths) remember() {
	for _, p := range ps.all {
		switch {
		case p.open != nil:
			p.expected, p.uuid = true, slices.Clone(p.found.UUID[:])
		case ps.openAt(p.uuid) != nil:
			p.uuid = nil
		}
	}
	ps.publishDevices()
}

var errEmpty = errors.New("the directory is empty or does not exist")

// identify reads which disk is at a path. It writes nothing. A disk of another cluster is an
// error.
func (s *diskSet) identify(p *diskPath) error {
	id, err := s.identifyVolume(p.Path)
	if errors.Is(err, errNoResponse) {
		p.empty = false
		return err
	}
	if id != p.found {
		p.openErr = nil
		p.touched = nil // a write that hangs is one to the disk that was here
		s.dropOpening(p)
	}
	p.found, p.empty = id, store.Is(err, store.KindNotFound)
	switch {
	case p.empty:
		return errEmpty
	case err == nil && id.Cluster != [16]byte{} && !bytes.Equal(id.Cluster[:], s.id.Cluster):
		return fmt.Errorf("it holds a disk of another cluster, %x", id.Cluster)
	case err == nil && !bytes.Equal(p.device.GetUuid(), id.UUID[:]):
		p.noteDevice()
	}
	return err
}

// copiedElsewhere reports whether another path has a disk with the same identity. Then the
// root group's row has to say which of them is the original.
func (s *diskSet) copiedElsewhere(p *diskPath) bool {
	return slices.ContainsFunc(s.paths.all, func(other *diskPath) bool {
		if other == p {
			return false
		}
		id, err := s.identifyVolume(other.Path)
		return err == nil && id.UUID == p.found.UUID
	})
}

// leaveOut records why a path has no open disk, and reports whether that is news.
func (s *diskSet) leaveOut(p *diskPath, why error) bool {
	p.blocked = diskfs.Transient(why) && !errors.Is(why, syscall.EROFS) // that is of one filesystem, not of the host
	if p.problem == why.Error() {
		return false
	}
	p.problem = why.Error()
	s.log.Error("a configured disk was not opened", "disk", p.Path, "err", why)
	return true
}

// settle compares the paths with the node's row, formats those that never had a disk, and
// registers the node. The view must be current.
func (s *diskSet) settle(ctx context.Context) error {
	if err := s.paths.lock(ctx); err != nil {
		return err
	}
	defer s.paths.unlock()
	for _, known := range s.root.View().Node(s.id.Node).GetPaths() {
		for _, p := range s.paths.all {
			if p.Path == known.Path {
				p.expected, p.uuid = known.Expected, known.Uuid
			}
		}
	}
	for _, p := range s.paths.all {
		if p.open == nil {
			continue
		}
		if err := s.checkFound(ctx, p); err != nil {
			s.detach(p)
			s.rejectDisk(ctx, p, err)
		}
	}
	s.attachFound(ctx)
	if err := ctx.Err(); err != nil {
		return err
	}
	s.formatNew()
	s.paths.remember()
	return s.registerDisks(ctx)
}

// formatNew formats the empty paths that never had a disk. While the node lacks a disk whose
// path is not known, as after an upgrade or a change of paths, each of them may be its place.
func (s *diskSet) formatNew() {
	lacking := s.unplacedDisks()
	unknown := slices.DeleteFunc(slices.Clone(s.paths.all), func(p *diskPath) bool { return p.open != nil || p.expected })
	for _, p := range unknown {
		if len(lacking) == 1 && len(unknown) == 1 {
			p.uuid = lacking[0].Uuid
		}
		p.expected = len(lacking) > 0
		if !p.empty {
			continue
		}
		err := errEmpty
		if !p.expected {
			err = s.format(p)
			if err == nil {
				err = s.attach(p)
			}
		}
		if err != nil {
			s.leaveOut(p, err)
		}
	}
}

// unplacedDisks returns the node's disks that may hold data, are not open, and belong at none
// of the paths.
func (s *diskSet) unplacedDisks() (rows []*pb.DiskRow) {
	view := s.root.View()
	for _, d := range view.Disks() {
		id := placement.DiskID(d.Id)
		if d.Node != uint32(s.id.Node) || s.paths.openAt(d.Uuid) != nil ||
			slices.ContainsFunc(s.paths.all, func(p *diskPath) bool { return p.open == nil && bytes.Equal(p.uuid, d.Uuid) }) {
			continue
		}
		finished := placement.AdminState(d.Admin) == placement.DiskRetired || root.Leaves(view.Plan(), s.id.Node, id)
		if !finished || slices.ContainsFunc(view.PGs(), func(pg *placement.PG) bool { return pg.Has(id) }) {
			rows = append(rows, d)
		}
	}
	return rows
}

// attachFound opens the disks that have appeared at paths.
// Each disk may hang, so it leaves the remaining paths alone once ctx has ended.
func (s *diskSet) attachFound(ctx context.Context) {
	var found []*diskPath
	for _, p := range s.paths.all {
		if ctx.Err() != nil {
			return
		}
		if p.open != nil {
			continue
		}
		switch err := s.identify(p); {
		case p.empty && !p.expected && p.problem == "": // left to formatNew
		case err != nil:
			s.leaveOut(p, err)
		case s.staysReleased(p):
		case bytes.Equal(p.uuid, p.found.UUID[:]):
			found = slices.Insert(found, 0, p) // before a copy of it
		default:
			found = append(found, p)
		}
	}
	for _, p := range found {
		if ctx.Err() != nil {
			break
		}
		if other := s.paths.openAt(p.found.UUID[:]); other != nil {
			s.leaveOut(p, fmt.Errorf("it holds the same disk as %s, or a copy of it", other.Path))
		} else if err := s.checkFound(ctx, p); err != nil {
			s.rejectDisk(ctx, p, err)
		} else if p.openErr != nil && time.Now().Before(p.retryAt) {
			continue
		} else if err := s.attach(p); err != nil {
			s.leaveOut(p, err)
		} else {
			s.log.Info("a disk is open", "disk", p.Path)
		}
	}
}

// checkFound rejects a disk of another node, unless it was moved here on purpose: to a path
// where no other disk belongs, from a node that does not use it. It also rejects an archive disk
// at the path of an ordinary one, and the reverse.
func (s *diskSet) checkFound(ctx context.Context, p *diskPath) error {
	row := s.diskByUUID(p.found.UUID[:])
	if archive := placement.DiskArchive; row != nil && (placement.DiskClass(row.Class) == archive) != (diskClass(p.Class) == archive) {
		return fmt.Errorf("it holds disk %d, whose class is %v and cannot become %s", row.Id, placement.DiskClass(row.Class), p.Class)
	}
	if row == nil || row.Node == uint32(s.id.Node) {
		return nil
	}
	if p.expected && !bytes.Equal(p.uuid, row.Uuid) {
		return fmt.Errorf("it holds disk %d of node %s in place of its own", row.Id, s.root.View().Node(placement.NodeID(row.Node)).GetName())
	}
	return s.checkDiskFree(ctx, row)
}

func (m *member) diskByUUID(uuid []byte) *pb.DiskRow { return diskByUUID(m.root.View(), uuid) }

func diskByUUID(view *root.View, uuid []byte) *pb.DiskRow {
	for _, d := range view.Disks() {
		if bytes.Equal(d.Uuid, uuid) {
			return d
		}
	}
	return nil
}

func (s *diskSet) rejectDisk(ctx context.Context, p *diskPath, why error) {
	s.dropOpening(p)
	if s.leaveOut(p, why) {
		s.reject(ctx, Rejection{Action: "AttachDisk", Node: s.id.Name, Addr: s.cfg.Advertise, Path: p.Path, Err: conflict("attach disk", why, "")})
	}
}

// watchPaths closes disks that are no longer at their paths, and opens those that appear.
func (s *diskSet) watchPaths(ctx context.Context) {
	for retry.Sleep(ctx, pathInterval); s.paths.lock(ctx) == nil; retry.Sleep(ctx, pathInterval) {
		err := s.checkPaths(ctx)
		s.paths.unlock()
		if ctx.Err() != nil {
			return
		}
		s.track("disk-registration").Note(err)
		if err != nil {
			s.log.Warn("a change of disks is not registered yet", "err", err)
		}
	}
}

// noteBlocked publishes the disks that the host keeps closed. The caller holds the turn.
func (s *diskSet) noteBlocked() {
	var disks []uint32
	for _, p := range s.paths.all {
		if p.open != nil || !p.blocked {
			continue
		}
		if row := s.diskByUUID(p.uuid); row != nil {
			disks = append(disks, row.Id)
		}
	}
	s.paths.blocked.Store(&disks)
}

// detachDisplaced closes the disks that are no longer at their paths. The caller holds the turn.
func (s *diskSet) detachDisplaced() {
	for _, p := range s.paths.all {
		if p.open != nil && diskfs.Displaced(p.open.FS()) {
			s.log.Error("a disk was unmounted or removed", "disk", p.Path)
			s.detach(p)
		}
	}
}

func (s *diskSet) checkPaths(ctx context.Context) error {
	s.resumeSuspended()
	s.detachDisplaced()
	s.attachFound(ctx)
	if err := ctx.Err(); err != nil {
		return err
	}
	s.paths.remember()
	s.noteBlocked()
	s.openWaitingJournals(ctx)
	if !s.paths.needsRegistering() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, registerTimeout)
	defer cancel()
	return s.registerDisks(ctx)
}
