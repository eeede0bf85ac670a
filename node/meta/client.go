package meta

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/killpoint"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/leader"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// againPause is how long a request for a range that is changing waits for a new map.
const againPause = 10 * time.Millisecond

// Client sends commands and queries to the groups that own their keys. It is
// the [store.Rows] of a node.
type Client struct {
	fabric   fabric.Fabric
	root     *root.Client
	sessions *raftgroup.Sessions
	finder   *leader.Finder
	batches  *batcher
	tasks    *Tasks
	gated    map[store.Kind]version.Gated
	waiters  map[store.Kind]store.Waiter

	coordinators map[store.Kind]store.Coordinator
	Killpoint    killpoint.Hook // nil but in tests

	// Host, if set, has this node's replicas. They are the witnesses of its queries.
	Host *raftgroup.Host
}

var _ store.NamedRows = (*Client)(nil)

// NewClient returns a client whose commands are named by sessions. It sends no command of the
// machines that needs a later version than the cluster's.
func NewClient(f fabric.Fabric, r *root.Client, sessions *raftgroup.Sessions, tasks *Tasks, machines ...store.Machine) *Client {
	c := &Client{fabric: f, root: r, sessions: sessions, finder: leader.New(f), gated: map[store.Kind]version.Gated{}}
	c.batches = newBatcher(f)
	c.tasks = tasks
	c.waiters, c.coordinators = map[store.Kind]store.Waiter{}, map[store.Kind]store.Coordinator{}
	for _, m := range machines {
		if co, ok := m.(store.Coordinator); ok {
			c.coordinators[m.Kind()] = co
		}
		if w, ok := m.(store.Waiter); ok {
			c.waiters[m.Kind()] = w
		}
		if g, ok := m.(version.Gated); ok {
			c.gated[m.Kind()] = g
		}
	}
	return c
}

// checkVersion rejects a command that a node with an older binary could not apply.
func (c *Client) checkVersion(ctx context.Context, ns store.NS, cmd []byte) error {
	if g := c.gated[ns.Kind()]; g != nil {
		if need := g.Requires(cmd); need > version.Min {
			return c.root.Require(ctx, "command", need)
		}
	}
	return nil
}

// Do replicates a machine's command.
func (c *Client) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	company := 0
	if len(placed) > 0 {
		company = int(placed[len(placed)-1].Company)
	}
	return c.do(ctx, newRun(ns, key, cmd, placed), company)
}

func (c *Client) do(ctx context.Context, run *pb.MetaRun, company int) ([]byte, error) {
	if err := c.checkVersion(ctx, store.NS(run.Ns), run.Cmd); err != nil {
		return nil, err
	}
	n := &naming{sessions: c.sessions}
	defer n.end()
	return c.coordinated(ctx, run, func(ctx context.Context, r *pb.RangeRow, to placement.NodeID) ([]byte, error) {
		expected := company
		company = 0 // a retry goes alone
		return c.run(ctx, r, to, n.get(r), run, expected)
	})
}

// coordinated runs try as [Client.routed] does. A [store.Coordinator] may have that repeated with other contents of run.
func (c *Client) coordinated(ctx context.Context, run *pb.MetaRun,
	try func(ctx context.Context, r *pb.RangeRow, to placement.NodeID) ([]byte, error),
) ([]byte, error) {
	ns := store.NS(run.Ns)
	co := c.coordinators[ns.Kind()]
	if co == nil {
		return c.routed(ctx, ns, run.Key, try)
	}
	send := func(ctx context.Context, key, cmd []byte) ([]byte, error) {
		run.Key, run.Cmd = key, cmd
		return c.routed(ctx, ns, key, try)
	}
	return co.Do(ctx, store.Call{NS: ns, Key: run.Key, Send: send, Rows: c, Tasks: c.tasks, Killpoint: c.Killpoint}, run.Cmd)
}

// DoNamed replicates a machine's command that another process has named.
func (c *Client) DoNamed(ctx context.Context, name store.CommandName, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	if err := c.checkVersion(ctx, ns, cmd); err != nil {
		return nil, err
	}
	run := newRun(ns, key, cmd, placed)
	return c.coordinated(ctx, run, func(ctx context.Context, r *pb.RangeRow, to placement.NodeID) ([]byte, error) {
		return c.run(ctx, r, to, raftgroup.Command{Client: name.Client, Seq: name.Seq, Low: name.Low}, run, 0)
	})
}

func newRun(ns store.NS, key, cmd []byte, placed []store.Placed) *pb.MetaRun {
	run := &pb.MetaRun{Ns: uint64(ns), Key: key, Cmd: cmd}
	for _, p := range placed {
		run.Placed = append(run.Placed, &pb.PlacedBlob{Blob: p.Blob[:], Gen: p.Gen, Missing: uint32(p.Missing)})
	}
	return run
}

// run sends a command to a replica. With a company above 1, about so many commands for the range are being sent.
func (c *Client) run(ctx context.Context, r *pb.RangeRow, to placement.NodeID, name raftgroup.Command, run *pb.MetaRun, company int) ([]byte, error) {
	run.Range, run.Gen = r.Id, r.Gen
	request, err := doRequest(r.Group, name, &pb.MetaCommand{Cmd: &pb.MetaCommand_Run{Run: run}})
	if err != nil {
		return nil, err
	}
	if company > 1 && len(request) <= maxBatched && !capacity.UsesReserve(ctx) {
		return c.batches.do(ctx, batchKey{to, r.Group, r.Id}, company, request)
	}
	return doMethod(ctx).Call(ctx, c.fabric, to, request)
}

// Ask answers a query at the leader of the owning group.
func (c *Client) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	co := c.coordinators[ns.Kind()]
	if co == nil {
		return c.ask(ctx, ns, key, query)
	}
	send := func(ctx context.Context, key, query []byte) ([]byte, error) { return c.ask(ctx, ns, key, query) }
	return co.Ask(ctx, store.Call{NS: ns, Key: key, Send: send, Rows: c, Tasks: c.tasks, Killpoint: c.Killpoint}, query)
}

func (c *Client) ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	if w := c.waiters[ns.Kind()]; w != nil {
		if _, patience := w.Waits(query); patience > store.Patience {
			ctx = leader.Held(ctx, patience)
		}
	}
	return c.routed(ctx, ns, key, func(ctx context.Context, r *pb.RangeRow, to placement.NodeID) ([]byte, error) {
		req := &pb.MetaAskRequest{Group: r.Group, Range: r.Id, Gen: r.Gen, Ns: uint64(ns), Key: key, Query: query}
		c.addWitness(req)
		return rpc.MetaAsk.Call(ctx, c.fabric, to, req)
	})
}

// maxUsed bounds the blobs of one call of Used.
const maxUsed = 1000

// Used tells, linearizably and without an entry in the log, for each of at most
// 1,000 blobs whether a row of key refers to it. "No" is no ground to delete
// anything: see [Client.Resolve].
func (c *Client) Used(ctx context.Context, ns store.NS, key []byte, blobs []store.BlobID) ([]bool, error) {
	if ns == store.PackNS && len(blobs) == 1 {
		used, err := c.usedPack(ctx, key, blobs[0])
		return []bool{used}, err
	} else if ns == store.PackNS {
		return nil, store.Errorf(store.KindInvalid, "ask for blobs", "%d packs for one directory", len(blobs))
	}
	var query []byte
	for _, b := range blobs {
		query = append(query, b[:]...)
	}
	used := make([]bool, len(blobs))
	raw, err := c.routed(ctx, ns, key, func(ctx context.Context, r *pb.RangeRow, to placement.NodeID) ([]byte, error) {
		return rpc.MetaUsed.Call(ctx, c.fabric, to, &pb.MetaAskRequest{
			Group: r.Group, Range: r.Id, Gen: r.Gen, Ns: uint64(ns), Key: key, Query: query,
		})
	})
	switch {
	case isAbsent(err):
		return used, nil
	case err == nil && len(raw) != len(blobs):
		err = store.Errorf(store.KindInternal, "ask for blobs", "%d answers for %d blobs", len(raw), len(blobs))
	}
	for i := range raw[:min(len(raw), len(used))] {
		used[i] = raw[i] == 1
	}
	return used, err
}

// Resolve asks the owner of key about blob (see the MetaResolve command): whether
// a row refers to it, and if not, whether it is dead for good. A namespace whose
// deletion the root group proves is never used again: its blobs are dead.
func (c *Client) Resolve(ctx context.Context, ns store.NS, key []byte, blob store.BlobID) (dead, used bool, err error) {
	return c.resolve(ctx, &pb.MetaResolve{Ns: uint64(ns), Key: key, Blob: blob[:]})
}

// PassOver asks the owner of key whether a row refers to blob. If none does, and
// one will later, the blob owes the given slot if its receipt is older than
// generation gen of its placement group.
func (c *Client) PassOver(ctx context.Context, ns store.NS, key []byte, blob store.BlobID, gen uint32, slot int) (used bool, err error) {
	_, used, err = c.resolve(ctx, &pb.MetaResolve{
		Ns: uint64(ns), Key: key, Blob: blob[:], Owing: &pb.OwedSlots{Gen: gen, Slots: 1 << slot},
	})
	return used, err
}

func (c *Client) resolve(ctx context.Context, r *pb.MetaResolve) (dead, used bool, err error) {
	if store.NS(r.Ns) == store.PackNS {
		return c.resolvePack(ctx, r)
	}
	raw, err := c.named(ctx, store.NS(r.Ns), r.Key, func(ctx context.Context, at *pb.RangeRow, to placement.NodeID, name raftgroup.Command) ([]byte, error) {
		return c.send(ctx, to, at.Group, name, &pb.MetaCommand{Cmd: &pb.MetaCommand_Resolve{Resolve: r}})
	})
	if isAbsent(err) {
		return isDeleted(err), false, nil
	}
	if err != nil {
		return false, false, err
	}
	var reply pb.MetaResolveReply
	if err := proto.Unmarshal(raw, &reply); err != nil {
		return false, false, store.Errorf(store.KindInternal, "resolve blob", "%w", err)
	}
	return reply.Dead, reply.Used, nil
}

// send proposes one command at a replica. The reply is the command's own.
func (c *Client) send(ctx context.Context, to placement.NodeID, group uint32, name raftgroup.Command, cmd *pb.MetaCommand) ([]byte, error) {
	request, err := doRequest(group, name, cmd)
	if err != nil {
		return nil, err
	}
	return doMethod(ctx).Call(ctx, c.fabric, to, request)
}

// doRequest encodes a request of rpc.MetaDo.
func doRequest(group uint32, name raftgroup.Command, cmd *pb.MetaCommand) ([]byte, error) {
	raw, err := encodeCommand(cmd)
	if err != nil {
		return nil, store.Errorf(store.KindInvalid, "command", "%w", err)
	}
	head, err := framed(nil, &pb.MetaDoRequest{Group: group, Client: name.Client, Seq: name.Seq, Oldest: name.Low}, raw)
	if err != nil {
		return nil, store.Errorf(store.KindInvalid, "command", "%w", err)
	}
	return head, nil
}

func doMethod(ctx context.Context) *rpc.Method[[]byte, []byte] {
	if capacity.UsesReserve(ctx) {
		return rpc.MetaDoReserve
	}
	return rpc.MetaDo
}

// routed runs try at the leader of the group that owns a key. A group that has
// not yet heard of its range is told of it.
func (c *Client) routed(ctx context.Context, ns store.NS, key []byte,
	try func(ctx context.Context, r *pb.RangeRow, to placement.NodeID) ([]byte, error),
) (reply []byte, err error) {
	var r *pb.RangeRow
	var changed <-chan struct{}
	locate := func(ctx context.Context) (t leader.Target, err error) {
		_, changed = c.root.View().Epoch()
		r, t, err = c.locate(ctx, ns, key)
		return t, err
	}
	err = c.finder.Call(ctx, locate, func(ctx context.Context, to placement.NodeID) error {
		reply, err = try(ctx, r, to)
		if store.ReasonOf(err) == reasonUnknownRange && r.Gen == 1 {
			if err := c.adopt(ctx, r, to); err != nil {
				return err
			}
			reply, err = try(ctx, r, to)
		}
		if store.ReasonOf(err) == leader.ReasonAgain {
			_ = retry.SleepOrWake(ctx, againPause, changed) // the finder sees the context
		}
		return err
	})
	return reply, err
}

// named runs try as [Client.routed] does, with the name that its command has however
// often it is sent.
func (c *Client) named(ctx context.Context, ns store.NS, key []byte,
	try func(ctx context.Context, r *pb.RangeRow, to placement.NodeID, name raftgroup.Command) ([]byte, error),
) ([]byte, error) {
	n := &naming{sessions: c.sessions}
	defer n.end()
	return c.routed(ctx, ns, key, func(ctx context.Context, r *pb.RangeRow, to placement.NodeID) ([]byte, error) {
		return try(ctx, r, to, n.get(r))
	})
}

// naming gives a command its name, in the session with the first group that is tried.
type naming struct {
	sessions *raftgroup.Sessions
	session  *raftgroup.Session
	name     raftgroup.Command
}

func (n *naming) get(r *pb.RangeRow) raftgroup.Command {
	if n.session == nil {
		n.session = n.sessions.With(raftgroup.GroupID(r.Group))
		n.name = n.session.Begin()
	}
	return n.name
}

func (n *naming) end() {
	if n.session != nil {
		n.session.End(n.name.Seq)
	}
}

// locate finds the range of a key and the voters of its group. A namespace
// that this node's map does not have yet is asked of the root.
func (c *Client) locate(ctx context.Context, ns store.NS, key []byte) (*pb.RangeRow, leader.Target, error) {
	view := c.root.View()
	r, ok := view.RangeOf(ns, key)
	if !ok {
		if err := c.root.Sync(ctx); err != nil {
			return nil, leader.Target{}, err
		}
		if r, ok = view.RangeOf(ns, key); !ok {
			return nil, leader.Target{}, c.absent(ctx, ns)
		}
	}
	t := leader.Target{Group: raftgroup.GroupID(r.Group), Members: view.GroupNodes(r.Group)}
	if len(t.Members) == 0 {
		return nil, t, store.Errorf(store.KindUnavailable, "route", "metadata group %d has no members in the map", r.Group)
	}
	return r, t, nil
}

// adopt tells the group, at its leader, of a range that the directory gave it
// and that it has never heard of.
func (c *Client) adopt(ctx context.Context, r *pb.RangeRow, to placement.NodeID) error {
	session := c.sessions.With(raftgroup.GroupID(r.Group))
	name := session.Begin()
	defer session.End(name.Seq)
	_, err := c.send(ctx, to, r.Group, name, &pb.MetaCommand{Cmd: &pb.MetaCommand_Adopt{Adopt: &pb.MetaAdopt{
		Range: r.Id, Ns: r.Ns, Start: r.Start, End: r.End,
	}}})
	return err
}
