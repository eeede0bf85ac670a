package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	filefsm "github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/internal/diskfs/memfs"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// bubble is a cluster in memory. The first node of each zone has no disk; the other
// two have one each. Two nodes of each zone vote in the root and in each of two metadata groups.
type bubble struct {
	*testcluster.Cluster
	t     *testing.T
	seed  uint64
	boots sync.Map // by name, the newest *boot
	trap  atomic.Pointer[trap]

	destroyed []string // nodes that are not started again

	backups  sync.WaitGroup
	history  *recorder
	files    *bubbleFiles        // nil: no fault of the seed concerns intents
	requests *semaphore.Weighted // one for each that is under way
}

// startBubble starts it; if it is to grow, only one node of each zone has its disk yet.
func startBubble(t *testing.T, seed int, grows bool) *bubble {
	b := &bubble{t: t, seed: uint64(seed), requests: semaphore.NewWeighted(bubbleClients)}
	b.Cluster = testcluster.Start(t, testcluster.Options{
		Zones: 3, Nodes: 3, DownOut: 8 * time.Second, Equip: b.equip,
		Machines: func() []store.Machine { return append(objects(), filefsm.New()) },
		Configure: func(c *config.Config) {
			c.MetaGroups, c.NodesPerMetaGroup = 2, 0
			if strings.HasSuffix(c.Name, "1") || grows && strings.HasSuffix(c.Name, "3") {
				c.Disks = nil
			}
		},
	})
	row, err := b.Node("a1").Store().CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: bucket, Owner: "o"})
	require.NoError(t, err)
	b.history = newRecorder(row)
	return b
}

// logf writes a line between those of the nodes.
func (b *bubble) logf(format string, args ...any) {
	fmt.Fprintln(b.t.Output(), "##", time.Now().Format("15:04:05.000"), fmt.Sprintf(format, args...))
}

// media are what a node stores on.
type media struct {
	meta, index *vfs.MemFS
	segments    *memfs.FS
}

// boot is a node from a start to the loss of its power. Goroutines cannot be killed, so
// it runs on for a while after that; but nobody hears it, and what it writes is not on
// the media of the next boot.
type boot struct {
	fabric.Fabric
	media   media
	latency time.Duration // of calls, at most
	off     atomic.Bool
	clients atomic.Int32 // that are using it

	diskFault atomic.Int32

	mu   sync.Mutex // keeps the segments from changing
	left media      // by the loss of power
}

func (b *bubble) boot(name string) *boot {
	v, _ := b.boots.Load(name)
	n, _ := v.(*boot)
	return n
}

func (b *bubble) equip(name string, o *node.Options) {
	m := media{vfs.NewCrashableMem(), vfs.NewCrashableMem(), memfs.New()}
	if last := b.boot(name); last != nil {
		m = last.powerOff()
	}
	n := &boot{Fabric: o.Fabric, media: m, latency: time.Duration(b.seed%2) * 10 * time.Millisecond}
	m.segments.Before = func(op string) error {
		if op == "sync" {
			n.hangWhile(hungDataDisk)
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		return nil
	}
	o.Fabric, o.MetaFS = n, n.faultyMeta()
	o.LogSegmentBytes = 256 << 10 // a MemFS copies the whole file at each sync
	o.Volume = func(path string) disk.Volume { return disk.NewVolume(faultySegments{m.segments, n}, m.index, path) }
	o.OnFatal = func(err error) {
		if !n.off.Load() {
			b.t.Errorf("%s gives up: %v", name, err)
		}
	}
	o.Killpoint = func(point string) {
		if !n.off.Load() {
			b.pass(name, point)
		}
	}
	b.boots.Store(name, n)
}

// powerOff cuts the power, if it is on, and returns what was synced by then.
func (n *boot) powerOff() media {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.off.Swap(true) {
		n.left = media{
			n.media.meta.CrashClone(vfs.CrashCloneCfg{}), n.media.index.CrashClone(vfs.CrashCloneCfg{}),
			n.media.segments.CrashClone(rand.New(rand.NewPCG(0, 0)), 0),
		}
	}
	return n.left
}

// forget empties the media of a node that has no power.
func (n *boot) forget() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.left = media{vfs.NewCrashableMem(), vfs.NewCrashableMem(), memfs.New()}
}

var errNoPower = store.Errorf(store.KindTimeout, "call", "the node has no power")

func (n *boot) Call(ctx context.Context, to placement.NodeID, m fabric.Method, req *fabric.Message) (*fabric.Message, error) {
	if to != n.Self() {
		time.Sleep(rand.N(n.latency + 1))
	}
	return n.powered(func() (*fabric.Message, error) { return n.Fabric.Call(ctx, to, m, req) })
}

func (n *boot) Handle(m fabric.Method, h fabric.Handler) {
	n.Fabric.Handle(m, func(ctx context.Context, from fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
		return n.powered(func() (*fabric.Message, error) { return h(ctx, from, req) })
	})
}

// powered makes a call that needs the node's power from its beginning to its end.
func (n *boot) powered(call func() (*fabric.Message, error)) (*fabric.Message, error) {
	if !n.off.Load() {
		reply, err := call()
		if !n.off.Load() {
			return reply, err
		}
		reply.Release()
	}
	time.Sleep(10 * time.Millisecond) // who tries again at once must not stop the time
	return nil, errNoPower
}

// powerOn starts the nodes that have no power, after they were away for a time.
func (b *bubble) powerOn(after time.Duration) {
	var off []string
	for _, name := range b.Names() {
		if n := b.boot(name); n.off.Load() {
			for n.clients.Load() > 0 {
				time.Sleep(50 * time.Millisecond)
			}
			if b.Kill(name); !slices.Contains(b.destroyed, name) {
				off = append(off, name)
			}
		}
	}
	time.Sleep(after)
	for _, name := range off {
		b.logf("%s starts", name)
		b.Restart(name)
	}
}

// replaceDisk restarts a node with an empty disk.
func (b *bubble) replaceDisk(name string) {
	b.logf("%s gets an empty disk", name)
	n := b.boot(name)
	n.powerOff()
	n.mu.Lock()
	n.left.index, n.left.segments = vfs.NewCrashableMem(), memfs.New()
	n.mu.Unlock()
	b.powerOn(0)
}

// grow gives the third node of each zone its disk, and has the data re-encoded.
func (b *bubble) grow() {
	for _, name := range []string{"a3", "b3", "c3"} {
		b.boot(name).powerOff()
		cfg := b.Config(name)
		cfg.Disks = []config.Disk{{Path: filepath.Join(cfg.Dir, "disk"), Bytes: 1 << 30}}
	}
	b.powerOn(0)
	b.await("all nodes serve", b.serving)
	b.await("the cluster is healthy", b.healthy)
	b.await("the policy is changed", operator{t: b.t, c: b.Cluster}.reencode)
}
