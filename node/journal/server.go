package journal

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/journal/holder"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// maintainEvery is how often holders put segments to rest and empty old files.
const maintainEvery = 5 * time.Second

// A journal takes a sixteenth of its disk at most, within these bounds.
const (
	diskShare = 16
	minBytes  = 256 << 20
	maxBytes  = 32 << 30
)

// Server has the holders of a node.
type Server struct {
	// Retries learns of maintenance that fails. It may be set before the first Add.
	Retries store.Retries

	log      *slog.Logger
	suspects *suspects

	mu      sync.RWMutex
	members []*member

	life   context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup
}

// member is a holder and its disk.
type member struct {
	*holder.Holder
	disk *disk.Disk
	stop func() // ends its maintenance, and waits for that
}

// NewServer registers the calls. Holders are added one by one. The server records in
// dir which journals have failed a write or a sync.
func NewServer(f fabric.Fabric, fs vfs.FS, dir string, log *slog.Logger) *Server {
	s := &Server{log: log, suspects: &suspects{fs: fs, dir: dir, log: log}}
	s.life, s.cancel = context.WithCancel(context.Background())
	rpc.JournalAppend.Handle(f, s.append)
	rpc.JournalSync.Handle(f, s.sync)
	rpc.JournalFence.Handle(f, s.fence)
	rpc.JournalRead.Handle(f, s.read)
	rpc.JournalDrop.Handle(f, s.drop)
	rpc.JournalLogs.Handle(f, s.logs)
	return s
}

// Add opens the journal of an open disk, which must be closed after the server,
// and begins to maintain it.
func (s *Server) Add(d *disk.Disk) error {
	st, err := d.Stats()
	if err != nil {
		return err
	}
	uuid := d.Identity().UUID
	if d.WasMarked() {
		s.suspects.add(uuid)
	}
	h, err := holder.Open(watchedDisk{d, s.suspects}, holder.Options{
		MaxBytes: min(max(st.Capacity/diskShare, minBytes), maxBytes), AfterFailure: s.suspects.has(uuid),
	})
	if err != nil {
		return err
	}
	if !h.Suspect() {
		s.suspects.remove(uuid)
	}
	if err := h.Damage(); err != nil {
		s.log.Warn("a journal is damaged; volumes continue on their other journal replicas", "disk", d.Identity().Disk, "err", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.life.Err(); err != nil { // the server was closed while the journal opened
		return errors.Join(err, h.Abandon())
	}
	ctx, cancel := context.WithCancel(s.life)
	stopped := make(chan struct{})
	s.members = append(s.members, &member{h, d, func() { cancel(); <-stopped }})
	s.done.Go(func() {
		defer close(stopped)
		s.maintain(ctx, h, d)
	})
	return nil
}

// Withdraw stops serving the journal of a disk, if it is open. The function that it returns closes the
// journal without a flush, and waits for its running calls.
func (s *Server) Withdraw(d *disk.Disk) (abandon func() error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.members, func(m *member) bool { return m.disk == d })
	if i < 0 {
		return func() error { return nil }
	}
	m := s.members[i]
	s.members = slices.Delete(s.members, i, i+1)
	return func() error {
		m.stop()
		return m.Abandon()
	}
}

func (s *Server) maintain(ctx context.Context, h *holder.Holder, d *disk.Disk) {
	tasks := retry.TrackEach(s.Retries, "journal-maintenance")
	defer tasks.Done()
	for range retry.Ticks(ctx, maintainEvery) {
		err := h.Maintain(ctx)
		tasks.Note(map[string]error{fmt.Sprint("disk ", d.Identity().Disk): err}) // a new disk gets its number later
		if err != nil && ctx.Err() == nil {
			s.log.Warn("journal maintenance", "err", err)
		}
	}
}

// Stats describes the journal of a disk; ok is false if it is not open.
func (s *Server) Stats(id placement.DiskID) (st holder.Stats, ok bool) {
	h, err := s.holder(uint32(id))
	if err != nil {
		return st, false
	}
	return h.Stats(), true
}

// Tell completes beats of the node's disks with what the journals are like.
func (s *Server) Tell(beats []*pb.DiskBeat) {
	for _, b := range beats {
		if st, ok := s.Stats(placement.DiskID(b.Disk)); ok {
			b.Journal = &pb.JournalBeat{Full: st.Full, Size: uint64(st.Size), Live: uint64(st.Live)}
		}
	}
}

// Close closes all holders; with flush false, as a killed process leaves them.
func (s *Server) Close(flush bool) error {
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.done.Wait()
	s.mu.RLock()
	defer s.mu.RUnlock()
	var errs []error
	for _, m := range s.members {
		if flush {
			errs = append(errs, m.Holder.Close())
		} else {
			errs = append(errs, m.Abandon())
		}
	}
	return errors.Join(errs...)
}

// holder finds the holder with a number.
func (s *Server) holder(id uint32) (*holder.Holder, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, m := range s.members {
		if id != 0 && m.disk.Identity().Disk == placement.DiskID(id) {
			return m.Holder, nil
		}
	}
	return nil, &store.Error{
		Op: "use journal", Kind: store.KindUnavailable, Reason: data.ReasonNoDisk, Resource: fmt.Sprintf("holder %d", id),
		Err: errors.New("it is not open on this node"), Hint: "see `cairn status` for where its disk is",
	}
}
