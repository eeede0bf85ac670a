package meta

import (
	"bytes"
	"context"
	"encoding/binary"
	"iter"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/leader"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/bells"
)

func be64(b []byte) uint64 {
	if len(b) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64(b)
}

// Server holds this node's replicas of the metadata groups and serves their
// calls. Which groups it holds follows the root's rows.
type Server struct {
	// Root must be set before a group is opened, unless no range ever moves and no machine has
	// commands of later cluster versions.
	Root *root.Client

	host     *raftgroup.Host
	view     *root.View
	log      *slog.Logger
	machines map[store.Kind]store.Machine
	observer atomic.Pointer[Observer]

	mu     sync.RWMutex
	groups map[uint32]*replica

	// opening keeps a group from being opened while it is destroyed. It is taken before mu.
	opening sync.Mutex
}

// replica is this node's part of a group.
type replica struct {
	*raftgroup.Group
	*fsm
	meter  meter
	demand demandCounter
}

// NewServer returns a server without groups that runs the given machines.
func NewServer(h *raftgroup.Host, view *root.View, f fabric.Fabric, log *slog.Logger, machines ...store.Machine) *Server {
	s := &Server{
		host: h, view: view, log: log,
		machines: map[store.Kind]store.Machine{}, groups: map[uint32]*replica{},
	}
	for _, m := range machines {
		s.machines[m.Kind()] = m
	}
	rpc.MetaDo.Handle(f, s.do)
	rpc.MetaDoReserve.Handle(f, func(ctx context.Context, from fabric.Peer, req []byte) ([]byte, error) {
		return s.do(capacity.WithReserve(ctx), from, req)
	})
	rpc.MetaDoBatch.Handle(f, s.doBatch)
	rpc.MetaAsk.Handle(f, s.ask)
	rpc.MetaUsed.Handle(f, s.used)
	rpc.MetaKept.Handle(f, s.kept)
	rpc.MetaExpected.Handle(f, s.expected)
	rpc.MetaBlobStatuses.Handle(f, s.statuses)
	rpc.MetaSurvey.Handle(f, s.survey)
	rpc.MetaLayouts.Handle(f, s.layouts)
	return s
}

// Open starts the replica of a group on this node, with the members of its
// first configuration. Opening one that runs changes nothing.
func (s *Server) Open(id uint32, members []raftgroup.Member) error {
	if _, err := s.group(id); err == nil {
		return nil
	}
	s.opening.Lock()
	defer s.opening.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.groups[id] != nil {
		return nil
	}
	f := newFSM(s.machines)
	f.committed = func(changes iter.Seq[raftgroup.Change]) { s.committed(id, changes) }
	g, err := s.host.Start(raftgroup.GroupConfig{ID: raftgroup.GroupID(id), Members: members}, f)
	if err != nil {
		return err
	}
	g.Observe(func(bool, uint64) { f.bells.RingAll() }) // another replica has the news from now on
	g.Observe(func(leads bool, _ uint64) { s.leaderChanged(id, leads) })
	s.groups[id] = &replica{Group: g, fsm: f}
	return nil
}

// Destroy stops a replica that was removed from its group, and deletes its rows and log.
func (s *Server) Destroy(id uint32) error {
	s.opening.Lock()
	defer s.opening.Unlock()
	s.mu.Lock()
	delete(s.groups, id)
	s.mu.Unlock()
	return s.host.Destroy(raftgroup.GroupID(id))
}

// Groups returns the replicas by group number.
func (s *Server) Groups() []*raftgroup.Group {
	s.mu.RLock()
	defer s.mu.RUnlock()
	var out []*raftgroup.Group
	for _, g := range s.groups {
		out = append(out, g.Group)
	}
	slices.SortFunc(out, func(a, b *raftgroup.Group) int { return int(a.ID()) - int(b.ID()) })
	return out
}

func (s *Server) group(id uint32) (*replica, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if g := s.groups[id]; g != nil {
		return g, nil
	}
	return nil, moved("", "group %d is not on this node", id)
}

// do proposes a command.
func (s *Server) do(ctx context.Context, from fabric.Peer, req []byte) ([]byte, error) {
	g, cmd, err := s.prepare(ctx, from, req)
	if err != nil {
		return nil, err
	}
	return g.Propose(ctx, cmd)
}

// prepare checks a request of rpc.MetaDo, and returns its command once the range takes writes.
func (s *Server) prepare(ctx context.Context, from fabric.Peer, request []byte) (g *replica, cmd raftgroup.Command, err error) {
	var r pb.MetaDoRequest
	raw, err := unframe(request, &r)
	if err != nil {
		return nil, cmd, err
	}
	g, err = s.group(r.Group)
	if err != nil {
		return nil, cmd, err
	}
	c, err := decodeCommand(raw)
	if err != nil {
		return nil, cmd, err
	}
	frees, err := s.inspect(c)
	if err != nil {
		return nil, cmd, err
	}
	if run := c.GetRun(); run != nil {
		if err := s.checkVersion(ctx, run); err != nil {
			return nil, cmd, err
		}
		rng, err := g.admit(ctx, store.NS(run.Ns), run.Key, true)
		if err != nil {
			return nil, cmd, err
		}
		g.meter.wrote(rng, run.Key, len(run.Cmd))
		g.demand.command(from.Node)
	}
	cmd = raftgroup.Command{Client: r.Client, Seq: r.Seq, Low: r.Oldest, Data: raw, Freeing: frees || capacity.UsesReserve(ctx)}
	if run := c.GetRun(); run != nil && s.addMoved(run) {
		cmd.Data, err = encodeCommand(c)
	}
	return g, cmd, err
}

// inspect refuses commands that would halt the replicas, and tells which are let
// through on a full disk: all that do not come from a machine, but for Ingest, and those of
// which the machine says that they give space back.
func (s *Server) inspect(c *pb.MetaCommand) (frees bool, err error) {
	run := c.GetRun()
	switch {
	case c.Cmd == nil:
		return false, store.Errorf(store.KindInvalid, "metadata call", "a command that this version does not know")
	case run == nil:
		return c.GetIngest() == nil, nil
	}
	m := s.machines[store.NS(run.Ns).Kind()]
	if m == nil {
		return false, store.Errorf(store.KindInvalid, "metadata call", "namespace of kind %d", store.NS(run.Ns).Kind())
	}
	return m.Inspect(run.Cmd)
}

// addMoved adds to the owed shards of each receipt the slots that changed hands
// since it was written. It reports whether it added any.
func (s *Server) addMoved(run *pb.MetaRun) (changed bool) {
	for _, p := range run.Placed {
		if len(p.Blob) != len(store.BlobID{}) {
			continue // refused when it is applied
		}
		if more := s.view.MovedSlots(store.BlobID(p.Blob), p.Gen) &^ uint16(p.Missing); more != 0 {
			p.Missing |= uint32(more)
			changed = true
		}
	}
	return changed
}

// ask answers a query on a linearizable snapshot.
func (s *Server) ask(ctx context.Context, from fabric.Peer, req *pb.MetaAskRequest) ([]byte, error) {
	q, err := s.question(req)
	if err != nil {
		return nil, err
	}
	q.group.demand.queries.Add(1)
	witness := witnessOf(from, req)
	take := func(ctx context.Context) (*raftgroup.Snapshot, error) { return q.group.ReadWitnessed(ctx, witness) }
	read := func() ([]byte, error) {
		return q.onSnapshot(ctx, take, func(rd *reader) ([]byte, error) {
			reply, err := q.machine.Read(rd, q.Query)
			return bytes.Clone(reply), err // it may be a row, which is valid only until the snapshot is closed
		})
	}
	if w, ok := q.machine.(store.Waiter); ok {
		if b, patience := w.Waits(q.Query); patience > 0 {
			witness = raftgroup.Witness{} // it would be old when the wait ends
			return q.group.bells.Answer(ctx, bells.Bell{NS: store.NS(q.Ns), Number: b}, patience, read)
		}
	}
	return read()
}

// used answers for each of some blobs whether a row of a key refers to it.
func (s *Server) used(ctx context.Context, _ fabric.Peer, req *pb.MetaAskRequest) ([]byte, error) {
	q, err := s.question(req)
	if err != nil {
		return nil, err
	}
	blobs, err := blobIDs(q.Query)
	if err != nil {
		return nil, err
	}
	return q.onSnapshot(ctx, q.group.ReadIndex, func(rd *reader) ([]byte, error) {
		named, err := q.machine.References(rd, q.Key, blobs)
		reply := make([]byte, len(named))
		for i, yes := range named {
			if yes {
				reply[i] = 1
			}
		}
		return reply, err
	})
}

// question is one about the rows of a range, and who is to answer it here.
type question struct {
	*pb.MetaAskRequest
	group   *replica
	machine store.Machine
	root    *root.Client
}

func (s *Server) question(req *pb.MetaAskRequest) (*question, error) {
	q := &question{MetaAskRequest: req, root: s.Root}
	q.machine = s.machines[store.NS(q.Ns).Kind()]
	if q.machine == nil {
		return nil, store.Errorf(store.KindInvalid, "query", "namespace of kind %d", store.NS(q.Ns).Kind())
	}
	var err error
	q.group, err = s.group(q.Group)
	return q, err
}

// onSnapshot runs f on a linearizable snapshot of the range.
func (q *question) onSnapshot(ctx context.Context, take func(context.Context) (*raftgroup.Snapshot, error), f func(*reader) ([]byte, error)) ([]byte, error) {
	ns, mirror := store.NS(q.Ns), q.group.mirror
	resting, err := q.admit(ctx)
	if err != nil {
		return nil, err
	}
	reshapes := mirror.reshapes.Load()
	snap, err := take(ctx)
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	state := mirror.of(ns) // after the snapshot was taken
	if reshapes%2 == 1 || mirror.reshapes.Load() != reshapes {
		return nil, moved(leader.ReasonAgain, "the group's ranges are changing")
	}
	reply, err := snap.Answer(func(rows raftgroup.Rows) ([]byte, error) {
		if rows != snap {
			return q.onUndecided(ctx, rows, state, f)
		}
		rng, err := state.rangeOf(q.Key)
		if resting != nil && resting == state.find(q.Key) {
			rng, err = resting, nil
		}
		if err != nil {
			return nil, err
		}
		return f(&reader{rows: snap, rng: rng, mirror: mirror, state: state, leaderless: snap.Leaderless})
	}, q.reconcile)
	return reply, q.group.QueryError(err)
}
