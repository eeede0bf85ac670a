package keyguard

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/account/kms/rootkey"
	pb "github.com/cairn-storage/cairn/proto"
)

// Config is what a guard needs.
type Config struct {
	Keys       rootkey.Ring // the configured ones
	ClusterKey [32]byte
	Lost       []string // the names of the keys that the operator has given up
	Registry   Registry
	// Peers asks all other nodes. Nil means that there are none.
	Peers  func(context.Context) []Peer
	Logger *slog.Logger
}

// Guard watches the root keys of one node. Its methods may be called concurrently.
type Guard struct {
	cfg      Config
	names    []string // of the keys, with the derived one
	usage    usageCache
	services *serviceTests
	latest   atomic.Pointer[decision] // nil until the node is admitted
	deciding sync.Mutex
	verified sync.Map // by name, the keys in services that have unwrapped a stored key
}

// decision is a result of [evidence.choice].
type decision struct {
	key   string
	final bool
	err   error
	at    time.Time
}

// decisionLife is how long a decision holds that is not final.
const decisionLife = time.Second

// New returns a guard. Close it.
func New(cfg Config) *Guard {
	g := &Guard{cfg: cfg, names: append(cfg.Keys.Names(), rootkey.Derived), usage: usageCache{registry: cfg.Registry}}
	g.services = newServiceTests(cfg.Keys, &g.usage)
	return g
}

// Close ends the calls to key services.
func (g *Guard) Close() { g.services.close() }

// Admit compares the node's root keys with those of the cluster. The node must not serve if it fails.
func (g *Guard) Admit(ctx context.Context) error {
	e := g.gather(ctx)
	if err := e.rejection(); err != nil {
		return err
	}
	for key, count := range e.stored {
		if !slices.Contains(g.names, key) {
			g.cfg.Logger.Error("this node lacks a root key that wraps stored keys; run `cairn doctor`", "root_key", key, "wraps", count)
		}
	}
	g.decide(e)
	return nil
}

func (g *Guard) decide(e *evidence) *decision {
	d := &decision{at: time.Now()}
	d.key, d.final, d.err = e.choice()
	g.latest.Store(d)
	return d
}

// wrapping returns the name of the key to wrap with now.
func (g *Guard) wrapping(ctx context.Context) (string, error) {
	g.deciding.Lock()
	defer g.deciding.Unlock()
	d := g.latest.Load()
	if d == nil || !d.final && time.Since(d.at) > decisionLife {
		d = g.decide(g.gather(context.WithoutCancel(ctx))) // a caller that hangs up must not silence the others
	}
	return d.key, d.err
}

// gatherTimeout bounds the questions to the other nodes and to the key service.
const gatherTimeout = 5 * time.Second

func (g *Guard) gather(ctx context.Context) *evidence {
	e := &evidence{keys: g.names, stored: map[string]uint64{}, lost: g.cfg.Lost}
	for key, u := range g.usage.get() {
		e.stored[key] = u.count
	}
	if g.cfg.Peers == nil {
		return e
	}
	ctx, cancel := context.WithTimeout(ctx, gatherTimeout)
	defer cancel()
	for _, p := range g.cfg.Peers(ctx) {
		e.others = append(e.others, g.memberOf(ctx, p))
	}
	return e
}

// memberOf reads a report. A key that has the name of one of this node's, but is another, is renamed.
func (g *Guard) memberOf(ctx context.Context, p Peer) member {
	m := member{name: p.Name, wrapping: p.Report.GetWrapping()}
	for _, k := range p.Report.GetKeys() {
		if !k.Configured {
			continue
		}
		name := k.Name
		if g.disproves(ctx, k) {
			name += " in another Vault"
		}
		if m.wrapping == k.Name {
			m.wrapping = name
		}
		m.keys = append(m.keys, name)
	}
	return m
}

// disproves reports whether this node's key of the same name rejects another node's proof.
func (g *Guard) disproves(ctx context.Context, k *pb.RootKeyState) bool {
	if len(k.Proof) == 0 {
		return false
	}
	_, err := g.cfg.Keys.Unwrap(ctx, rootkey.Wrapped{Root: k.Name, Sealed: k.Proof}, []byte(proofText))
	return errors.Is(err, rootkey.ErrRejected)
}

// Report describes the node's keys for the other nodes and for the status.
func (g *Guard) Report() *pb.RootKeyReport {
	r := &pb.RootKeyReport{}
	// A later key only stands in until the node asks again, so the others need not keep it.
	if d := g.latest.Load(); d != nil && d.key == g.names[0] {
		r.Wrapping = d.key
	}
	usage, tests := g.usage.get(), g.services.results()
	for _, name := range g.names {
		r.Keys = append(r.Keys, &pb.RootKeyState{Name: name, Configured: true, Wrapped: usage[name].count, Proof: tests[name].proof, Error: tests[name].failure})
	}
	for _, name := range slices.Sorted(maps.Keys(usage)) {
		if !slices.Contains(g.names, name) {
			r.Keys = append(r.Keys, &pb.RootKeyState{Name: name, Wrapped: usage[name].count})
		}
	}
	return r
}

// Ring returns the configured keys and the derived one, of which only the chosen one wraps.
func (g *Guard) Ring() (ring rootkey.Ring) {
	for _, k := range g.cfg.Keys {
		ring = append(ring, guarded{k, g})
	}
	return append(ring, guarded{rootkey.OfCluster(g.cfg.ClusterKey), g})
}

type guarded struct {
	rootkey.Key
	guard *Guard
}

// MayWrap implements [rootkey.Conditional].
func (k guarded) MayWrap(ctx context.Context) (bool, error) {
	chosen, err := k.guard.wrapping(ctx)
	if err != nil || chosen != k.Name() {
		return false, err
	}
	err = k.guard.verify(ctx, k.Key)
	return err == nil, err
}

// verify fails if a key in a service is not the one that wrapped the stored keys of its name.
// Once it has unwrapped one of them, it is not asked again.
func (g *Guard) verify(ctx context.Context, k rootkey.Key) error {
	if !rootkey.InService(k) || slices.Contains(g.cfg.Lost, k.Name()) {
		return nil
	}
	if _, done := g.verified.Load(k.Name()); done {
		return nil
	}
	if u := g.usage.get()[k.Name()]; u.count > 0 {
		_, err := k.Unwrap(ctx, u.sample.Sealed, u.sample.Bound)
		if errors.Is(err, rootkey.ErrRejected) {
			return wrongKey(k.Name())
		}
		if err != nil {
			return err
		}
		g.verified.Store(k.Name(), true)
	}
	return nil
}
