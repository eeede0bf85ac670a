package root

import (
	"context"
	"encoding/binary"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Group is the number of the root's Raft group.
const Group raftgroup.GroupID = 0

// watchTime is how long a watch without news is held open, pageBytes how much a
// page of a full answer holds.
const (
	watchTime = 20 * time.Second
	pageBytes = 1 << 20
)

// Server answers the root's calls; on a node with a replica of the root group
// from that, elsewhere by sending the caller on.
type Server struct {
	host   *raftgroup.Host
	group  atomic.Pointer[raftgroup.Group]
	feed   *feed
	beats  *beats
	closed chan struct{}
}

// NewServer returns a server without a replica and registers its calls.
func NewServer(h *raftgroup.Host, f fabric.Fabric) *Server {
	s := &Server{host: h, feed: newFeed(), beats: newBeats(), closed: make(chan struct{})}
	rpc.RootPropose.Handle(f, s.propose)
	rpc.RootWatch.Handle(f, s.watch)
	rpc.RootReadNames.Handle(f, s.readNames)
	rpc.RootHeartbeat.Handle(f, s.heartbeat)
	rpc.RootPing.Handle(f, ping)
	rpc.RootReadRanges.Handle(f, s.readRanges)
	return s
}

// Open starts the replica; members is its first configuration, if this node
// begins the group. With a replica it changes nothing. One goroutine at a time
// may call it.
func (s *Server) Open(members []raftgroup.Member) error {
	if s.group.Load() != nil {
		return nil
	}
	// Every node follows the map at a replica near it, and waits for its own
	// changes there.
	cfg := raftgroup.GroupConfig{ID: Group, Members: members, PromptCommits: true}
	g, err := s.host.Start(cfg, &fsm{feed: s.feed})
	if err == nil {
		s.group.Store(g)
	}
	return err
}

// Raft returns the replica, nil on a node without one.
func (s *Server) Raft() *raftgroup.Group { return s.group.Load() }

// Epoch returns the epoch of this replica's rows, which may be behind a view; 0 without a replica.
func (s *Server) Epoch() uint64 { return s.feed.now() }

// leads reports whether this replica is the root's leader.
func (s *Server) leads() bool {
	g := s.group.Load()
	return g != nil && g.IsLeader()
}

// replica returns the replica, or the error that sends the caller on.
func (s *Server) replica() (*raftgroup.Group, error) {
	if g := s.group.Load(); g != nil {
		return g, nil
	}
	return nil, &store.Error{Op: "root call", Kind: store.KindMoved, Resource: "this node has no root replica"}
}

// Close ends the watches that are held open. The replica is the host's to stop.
func (s *Server) Close() { close(s.closed) }

// ping answers a probe; that it arrives is all there is to it.
func ping(context.Context, fabric.Peer, *pb.Empty) (*pb.Empty, error) {
	return nil, nil
}

func (s *Server) propose(ctx context.Context, _ fabric.Peer, r *pb.ProposeRequest) (*pb.ProposeReply, error) {
	g, err := s.replica()
	if err != nil {
		return nil, err
	}
	reply, err := g.Propose(ctx, raftgroup.Command{Client: r.Client, Seq: r.Seq, Low: r.Oldest, Data: r.Cmd, Freeing: !grows(r.Cmd)})
	if err != nil {
		return nil, err
	}
	return &pb.ProposeReply{Reply: reply, Epoch: s.feed.now()}, nil
}

// grows reports whether a command is one that a full disk refuses: those by which
// clients add names. What keeps the cluster whole and what gives space back must
// go on: a node starts, a slot is filled, a bucket goes away.
func grows(cmd []byte) bool {
	var c pb.RootCommand
	if len(cmd) == 0 || proto.Unmarshal(cmd[1:], &c) != nil {
		return true // the state machine refuses it
	}
	// Tables are few, and are created on first use, which may be a sign-in.
	// Credentials can be revoked on a full disk too.
	small := []store.NameKind{store.NameTable, store.NameJoinToken, store.NameMetricsToken, store.NameSignOuts}
	return c.GetCreateName() != nil && !slices.Contains(small, store.NameKind(c.GetCreateName().GetName().GetKind())) || slices.ContainsFunc(c.GetCommitNames().GetChanges(), func(c *pb.NameChange) bool {
		return c.GetOp() == uint32(store.NamePut) && c.GetName().GetId() == 0
	})
}

// watch answers with the changes since an epoch, waiting for the first one.
func (s *Server) watch(ctx context.Context, _ fabric.Peer, r *pb.WatchRequest) (*pb.WatchReply, error) {
	g, err := s.replica()
	if err != nil {
		return nil, err
	}
	timeout := time.NewTimer(watchTime)
	defer timeout.Stop()
	for len(r.After) == 0 {
		rows, now, ok, wait := s.feed.since(r.Epoch)
		if !ok {
			break
		}
		if wait == nil {
			return &pb.WatchReply{Epoch: now, Rows: rows}, nil
		}
		select {
		case <-wait:
		case <-timeout.C:
			return &pb.WatchReply{Epoch: r.Epoch}, nil
		case <-s.closed:
			return nil, store.Errorf(store.KindUnavailable, "watch map", "the node is stopping")
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return s.page(g, r.After)
}

// page answers with a page of all rows. Later pages may hold newer rows than
// the first page's epoch says; the changes from that epoch on, which the
// watcher asks for next, make it whole.
func (s *Server) page(g *raftgroup.Group, after []byte) (*pb.WatchReply, error) {
	epoch := s.feed.now() // before the snapshot, so that no change is skipped
	snap, err := g.ReadLocal()
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	it, err := snap.Iter(append(append([]byte(nil), after...), 0), nil)
	if err != nil {
		return nil, err
	}
	defer it.Close()
	reply := &pb.WatchReply{Epoch: epoch, Full: true}
	for size := 0; it.Next(); size += len(it.Key()) + len(it.Value()) {
		if size > pageBytes {
			reply.More = true
			break
		}
		if c := it.Key()[0]; c == colEpoch || c == colCounters {
			continue
		}
		reply.Rows = append(reply.Rows, &pb.Row{
			Key: append([]byte(nil), it.Key()...), Value: append([]byte(nil), it.Value()...),
		})
	}
	if err := it.Close(); err != nil {
		return nil, err
	}
	return reply, nil
}

// readNames answers linearizably. With no kind it only tells the epoch.
func (s *Server) readNames(ctx context.Context, _ fabric.Peer, r *pb.ReadNamesRequest) (*pb.ReadNamesReply, error) {
	g, err := s.replica()
	if err != nil {
		return nil, err
	}
	snap, err := g.Read(ctx)
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	reply := &pb.ReadNamesReply{}
	if r.Kind != 0 {
		reply, err = snap.Answer(func(rows raftgroup.Rows) (*pb.ReadNamesReply, error) {
			names, more, err := selectNames(rows, r)
			return &pb.ReadNamesReply{Names: names, More: more}, err
		}, sameMessage)
	} else { // the caller will read any name from its view
		err = snap.CheckUnchanged(colName)
	}
	if err != nil {
		return nil, g.QueryError(err)
	}
	if v, ok, err := snap.Get(keyEpoch); err != nil {
		return nil, g.QueryError(err)
	} else if ok {
		reply.Epoch = binary.BigEndian.Uint64(v)
	}
	return reply, nil
}

// sameMessage is for [raftgroup.Snapshot.Answer].
func sameMessage[M proto.Message](a, b M) (M, bool) { return a, proto.Equal(a, b) }

// maxNames bounds one answer of readNames; namesBytes keeps it within what the fabric carries.
const (
	maxNames   = 10_000
	namesBytes = 3 << 20
)

func selectNames(rows raftgroup.Rows, r *pb.ReadNamesRequest) (out []*pb.NameRow, more bool, err error) {
	kind := store.NameKind(r.Kind)
	if r.Name != "" {
		v, ok, err := rows.Get(keyName(kind, r.Name))
		if err != nil || !ok {
			return nil, false, err
		}
		row := &pb.NameRow{}
		return []*pb.NameRow{row}, false, decodeRow(v, row)
	}
	it, err := rows.Iter(append(keyName(kind, r.After), 0), keyName(kind+1, ""))
	if err != nil {
		return nil, false, err
	}
	defer it.Close()
	size := 0
	for limit := min(int(r.Limit), maxNames); len(out) < limit && it.Next(); {
		if r.MaxBytes > 0 && size > int(r.MaxBytes) {
			return out, true, it.Close()
		}
		row := &pb.NameRow{}
		if err := decodeRow(it.Value(), row); err != nil {
			return nil, false, err
		}
		if r.Owner == "" || row.Owner == r.Owner {
			out, size = append(out, row), size+len(it.Value())
		}
	}
	return out, false, it.Close()
}
