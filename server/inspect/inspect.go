// Package inspect collects what each process of a cluster knows only about itself: its request
// counters, for `cairn top`, its latest requests, for `cairn trace`, and its settings,
// stacks and log, for `cairn support-bundle`.
//
// Calls go straight to the nodes in the local copy of the cluster map, so they need no quorum,
// and they change nothing. Replies are JSON, so nodes of different versions understand each
// other. A node removes secrets before it replies.
package inspect

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"golang.org/x/sync/singleflight"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/logring"
	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

const (
	// loadTime and diagnosticsTime are how long a node has to respond.
	loadTime        = 2 * time.Second
	diagnosticsTime = 15 * time.Second
	// devName stands for all nodes of a dev cluster.
	devName = "dev"
)

var errUnsupported = errors.New("it is still starting")

// Config describes the local process.
type Config struct {
	Node     *node.Node // nil in a dev cluster
	Settings config.Config
	Gatherer prometheus.Gatherer // the services' metrics
	Log      *logring.Ring       // may be nil
}

// An Inspector asks the processes of a cluster, and responds for its own.
type Inspector struct {
	cfg       Config
	started   time.Time
	cpuBefore float64 // a node can restart within its process

	process, runtime *prometheus.Registry
	gathering        singleflight.Group
	tracer           tracer
}

// New returns an inspector that responds to other nodes for as long as cfg.Node runs. A node
// can have only one.
func New(cfg Config) *Inspector {
	in := &Inspector{cfg: cfg, started: time.Now(), cpuBefore: cpuSeconds(), process: prometheus.NewRegistry(), runtime: prometheus.NewRegistry()}
	in.process.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	in.runtime.MustRegister(collectors.NewGoCollector())
	if cfg.Node != nil {
		handle(cfg.Node.Fabric(), rpc.InspectLoad, in.OwnLoad)
		handle(cfg.Node.Fabric(), rpc.InspectDiagnostics, in.ownDiagnostics)
		handleWith(cfg.Node.Fabric(), rpc.InspectTrace, in.tracer.latest)
	}
	return in
}

// jsonMethod is a call whose request and reply are JSON.
type jsonMethod = rpc.Method[[]byte, []byte]

func handle[T any](f fabric.Fabric, m *jsonMethod, respond func(context.Context) (T, error)) {
	handleWith(f, m, ignoring(respond))
}

func ignoring[T any](f func(context.Context) (T, error)) func(context.Context, struct{}) (T, error) {
	return func(ctx context.Context, _ struct{}) (T, error) { return f(ctx) }
}

// handleWith serves a method that takes a query. An empty request is the zero query.
func handleWith[Q, T any](f fabric.Fabric, m *jsonMethod, respond func(context.Context, Q) (T, error)) {
	m.Handle(f, func(ctx context.Context, _ fabric.Peer, body []byte) ([]byte, error) {
		var query Q
		if len(body) > 0 {
			if err := json.Unmarshal(body, &query); err != nil {
				return nil, err
			}
		}
		v, err := respond(ctx, query)
		if err != nil {
			return nil, err
		}
		return json.Marshal(v)
	})
}

// member is a process to ask.
type member struct {
	id         placement.NodeID
	name, zone string
	self       bool
}

// members includes the local node even before it has the cluster map.
func (in *Inspector) members() []member {
	n := in.cfg.Node
	if n == nil {
		return []member{{name: devName, self: true}}
	}
	all := []member{{name: in.cfg.Settings.Name, zone: in.cfg.Settings.Zone, self: true}}
	for _, row := range n.Root().View().Nodes() {
		if id := placement.NodeID(row.Id); id != n.Fabric().Self() {
			all = append(all, member{id: id, name: row.Name, zone: row.Zone})
		}
	}
	slices.SortFunc(all, func(a, b member) int { return cmp.Or(cmp.Compare(a.zone, b.zone), cmp.Compare(a.name, b.name)) })
	return all
}

func ask[T any](ctx context.Context, in *Inspector, to member, m *jsonMethod, own func(context.Context) (T, error)) (T, error) {
	return askWith(ctx, in, to, m, struct{}{}, ignoring(own))
}

func askWith[Q, T any](ctx context.Context, in *Inspector, to member, m *jsonMethod, query Q, own func(context.Context, Q) (T, error)) (v T, err error) {
	if to.self {
		return own(ctx, query)
	}
	body, err := json.Marshal(query)
	if err != nil {
		return v, err
	}
	reply, err := m.Call(ctx, in.cfg.Node.Fabric(), to.id, body)
	if fabric.NotServed(err) {
		return v, &store.Error{Op: "inspect node", Kind: store.KindUnavailable, Resource: to.name, Err: errUnsupported}
	} else if err != nil {
		return v, err
	}
	err = json.Unmarshal(reply, &v)
	return v, err
}

// Load asks all nodes at once. One that does not respond in time has only its error.
func (in *Inspector) Load(ctx context.Context) *client.Load {
	ctx, cancel := context.WithTimeout(ctx, loadTime)
	defer cancel()
	members := in.members()
	nodes := parallel.Map(len(members), members, func(m member) client.NodeLoad {
		load, err := ask(ctx, in, m, rpc.InspectLoad, in.OwnLoad)
		if err != nil {
			load = client.NodeLoad{Error: err.Error(), Unsupported: errors.Is(err, errUnsupported)}
		}
		load.Name, load.Zone = m.name, m.zone
		return load
	})
	return &client.Load{Nodes: nodes}
}

// Diagnostics asks the node with the given name.
func (in *Inspector) Diagnostics(ctx context.Context, name string) (*client.NodeDiagnostics, error) {
	ctx, cancel := context.WithTimeout(ctx, diagnosticsTime)
	defer cancel()
	for _, m := range in.members() {
		if m.name == name {
			return ask(ctx, in, m, rpc.InspectDiagnostics, in.ownDiagnostics)
		}
	}
	return nil, &store.Error{Op: "inspect node", Kind: store.KindNotFound, Resource: fmt.Sprintf("%q", name), Hint: "`cairn top` lists the names"}
}

// gather runs f, which reads metrics, until ctx ends. Collectors take the locks of their services,
// so f may never return; further callers then wait for the same call.
func gather[T any](ctx context.Context, in *Inspector, key string, f func() (T, error)) (v T, err error) {
	select {
	case r := <-in.gathering.DoChan(key, func() (any, error) { return f() }):
		return r.Val.(T), r.Err
	case <-ctx.Done():
		return v, &store.Error{Op: "read metrics", Kind: store.KindTimeout, Err: errors.New("a service does not respond")}
	}
}
