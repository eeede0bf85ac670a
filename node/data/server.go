package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Health is what a node says of one of its disks. Numbers go over the wire.
type Health uint8

// The states.
const (
	Healthy Health = 0
	Full    Health = 1 // at its reserve: reads and deletes only; or suspended
	Failed  Health = 2 // a write or sync failed: reads only, until it is reopened
)

// String returns the health in a word.
func (h Health) String() string { return [...]string{"healthy", "full", "failed"}[min(h, Failed)] }

// AtReserve is why a disk is [Full], unless it is suspended.
const AtReserve = "the disk is down to its reserved space"

// ReasonNoDisk marks the error of a node that answers and does not have the disk.
const ReasonNoDisk = "no-disk"

// maintainEvery is how often a disk expires tombstones and looks for segments
// to compact.
const maintainEvery = 30 * time.Second

// Server serves the disks of a node.
type Server struct {
	// Simulated says that the node shares its process with others, and stands for a host with
	// drives of its own. It is set before the first Add.
	Simulated bool
	// Retries learns of maintenance that fails. It may be set before the first Add.
	Retries store.Retries

	log  *slog.Logger
	self placement.NodeID

	mu    sync.RWMutex
	disks []*member

	cancel context.CancelFunc
	life   context.Context
	done   sync.WaitGroup
}

// member is a disk and what the node knows of it.
type member struct {
	*disk.Disk
	path     string
	location diskfs.Location
	device   uint64
	drive    uint64
	stop     func() // ends its maintenance, and waits for that
	hang     *hangState
	class    placement.DiskClass
	id       placement.DiskID // 0 until the root has given it a number
	isNew    bool             // it had none when it was added
}

// NewServer registers the calls. Disks are added one by one.
func NewServer(f fabric.Fabric, log *slog.Logger) *Server {
	life, cancel := context.WithCancel(context.Background())
	s := &Server{log: log, self: f.Self(), life: life, cancel: cancel}
	rpc.DataWrite.Handle(f, s.write)
	rpc.DataWriteReserve.Handle(f, s.writeReserve)
	rpc.DataRead.Handle(f, s.read)
	rpc.DataDescribe.Handle(f, s.describe)
	rpc.DataDelete.Handle(f, s.remove)
	rpc.DataDropTombstone.Handle(f, s.dropTombstone)
	rpc.DataFence.Handle(f, s.fence)
	rpc.DataList.Handle(f, s.list)
	rpc.DataDigest.Handle(f, s.digest)
	return s
}

// Add takes over an open disk and begins to maintain it. A disk that has its
// number from an earlier start is served at once.
func (s *Server) Add(d *disk.Disk, path string, class placement.DiskClass) {
	ctx, cancel := context.WithCancel(s.life)
	stopped := make(chan struct{})
	m := &member{Disk: d, path: path, hang: &hangState{}, class: class, id: d.Identity().Disk, stop: func() { cancel(); <-stopped }}
	m.isNew = m.id == 0
	scope := ""
	if s.Simulated {
		scope = fmt.Sprint(s.self)
	}
	m.location, _ = diskfs.Locate(path) // a disk in memory has none
	m.device, m.drive = deviceOf(m.location, scope)
	s.mu.Lock()
	s.disks = append(s.disks, m)
	s.mu.Unlock()
	s.done.Go(func() {
		defer close(stopped)
		s.maintain(ctx, d, path)
	})
}

// Withdraw stops serving a disk. The function that it returns closes the disk without a flush, and
// waits for its running calls. The next Open recovers.
func (s *Server) Withdraw(d *disk.Disk) (abandon func() error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.disks, func(m *member) bool { return m.Disk == d })
	m := s.disks[i]
	s.disks = slices.Delete(s.disks, i, i+1)
	return func() error {
		m.stop()
		return d.Abandon()
	}
}

func (s *Server) maintain(ctx context.Context, d *disk.Disk, path string) {
	tick := time.NewTicker(maintainEvery)
	defer tick.Stop()
	task := retry.Track(s.Retries, "disk-maintenance", "disk "+path)
	defer task.Done()
	logged := d.Found()
	for {
		select {
		case <-tick.C:
			logged = s.logFindings(d, path, logged)
			err := d.Maintain(ctx)
			task.Note(err)
			if err != nil && ctx.Err() == nil {
				s.log.Warn("disk maintenance", "disk", path, "err", err)
			}
		case <-ctx.Done():
			return
		}
	}
}

// logFindings logs those behind number after, and returns the number of the last.
func (s *Server) logFindings(d *disk.Disk, path string, after uint32) uint32 {
	findings, last, err := d.Findings(after)
	if err != nil {
		s.log.Warn("read findings", "disk", path, "err", err)
	}
	for _, f := range findings {
		segment, offset := f.Where()
		s.log.Warn("damage found", "disk", path, "segment", segment, "offset", offset,
			"cause", f.Cause.String(), "by", f.By.String(), "shard", f.Shard.String())
	}
	return last
}

// Adopt tells a disk its number and cluster, durably. A disk that belongs to
// another cluster is refused.
func (s *Server) Adopt(d *disk.Disk, cluster [16]byte, id placement.DiskID) error {
	if err := d.Adopt(cluster, id); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.disks {
		if m.Disk == d {
			m.id = id
		}
	}
	return nil
}

// Path returns where an open disk is, or "".
func (s *Server) Path(d *disk.Disk) string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, m := range s.disks {
		if m.Disk == d {
			return m.path
		}
	}
	return ""
}

// IsNew reports whether a disk had no number when it was added, and so had never held a shard.
func (s *Server) IsNew(d *disk.Disk) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.ContainsFunc(s.disks, func(m *member) bool { return m.Disk == d && m.isNew })
}

// Disks returns the open disks in the order they were added.
func (s *Server) Disks() []*disk.Disk {
	s.mu.RLock()
	defer s.mu.RUnlock()
	out := make([]*disk.Disk, len(s.disks))
	for i, m := range s.disks {
		out[i] = m.Disk
	}
	return out
}

// ByID returns the disks that have a number.
func (s *Server) ByID() map[placement.DiskID]*disk.Disk {
	s.mu.RLock()
	defer s.mu.RUnlock()
	out := make(map[placement.DiskID]*disk.Disk, len(s.disks))
	for _, m := range s.disks {
		if m.id != 0 {
			out[m.id] = m.Disk
		}
	}
	return out
}

// Rows describes the disks for the root, in the order of Disks.
func (s *Server) Rows() []*pb.DiskRow {
	s.mu.RLock()
	defer s.mu.RUnlock()
	var out []*pb.DiskRow
	for _, m := range s.disks {
		id := m.Identity()
		row := &pb.DiskRow{Id: uint32(id.Disk), Uuid: id.UUID[:], Class: uint32(m.class)}
		if st, err := m.Stats(); err == nil {
			row.Bytes = uint64(st.Capacity)
		}
		out = append(out, row)
	}
	return out
}

// Beats describes the disks for a heartbeat.
func (s *Server) Beats() []*pb.DiskBeat {
	var out []*pb.DiskBeat
	s.mu.RLock()
	var disks []member
	for _, m := range s.disks {
		if m.id != 0 {
			disks = append(disks, *m)
		}
	}
	s.mu.RUnlock()
	for _, m := range disks {
		out = append(out, beat(m))
	}
	sizePools(disks, out)
	slices.SortFunc(out, func(a, b *pb.DiskBeat) int { return cmp.Compare(a.Disk, b.Disk) })
	return out
}

func beat(d member) *pb.DiskBeat {
	b := &pb.DiskBeat{Disk: uint32(d.id), Device: d.device, Drive: d.drive, Hung: d.hung()}
	if total, free, err := d.FS().Space(); err == nil {
		b.FsBytes, b.FsFree = uint64(total), uint64(max(free, 0))
	}
	st, err := d.Stats()
	if err == nil {
		b.Used, b.Free = uint64(st.Used), uint64(max(st.Free, 0))
		b.Syncs, b.Written, b.BusyUs = uint64(st.Fsyncs), uint64(st.BytesWritten), uint64(st.Busy.Microseconds())
		if st.Full() {
			b.Health, b.Why = uint32(Full), AtReserve
		}
	}
	if ferr := errors.Join(d.Failed(), err); ferr != nil {
		b.Health, b.Why = uint32(Failed), ferr.Error()
		if d.Suspended() || d.Failed() == nil && diskfs.Transient(err) { // no fault of the device
			b.Health, b.Starved = uint32(Full), !diskfs.Full(ferr) && !st.Full()
		}
	}
	return b
}

// Close stops maintenance and closes all disks; with flush false, as a killed
// process leaves them.
func (s *Server) Close(flush bool) error {
	s.cancel()
	s.done.Wait()
	var errs []error
	for _, d := range s.Disks() {
		if flush {
			errs = append(errs, d.Close())
		} else {
			errs = append(errs, d.Abandon())
		}
	}
	return errors.Join(errs...)
}

// disk finds a disk by its number.
func (s *Server) disk(id uint32) (*member, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, m := range s.disks {
		if id != 0 && m.id == placement.DiskID(id) {
			return m, nil
		}
	}
	return nil, &store.Error{
		Op: "use disk", Kind: store.KindUnavailable, Reason: ReasonNoDisk, Resource: fmt.Sprintf("disk %d", id),
		Err: errors.New("it is not open on this node"), Hint: "see `cairn status` for where it is and why it is not open",
	}
}
