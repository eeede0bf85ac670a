package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// forkDrill is a cluster in which a2, b2 and c2 became voters while c1 was cut off.
type forkDrill struct {
	*lossDrill
	ns      store.NS
	stopped sync.Map // the first fatal error, by node
}

var latecomers = []string{"a2", "b2", "c2"}

func startForkDrill(t *testing.T) *forkDrill {
	f := &forkDrill{}
	f.lossDrill = startLossDrill(t, testcluster.Options{
		Configure: func(cfg *config.Config) {
			cfg.FormatEmptyDisks, cfg.MetaGroups = false, 1
			cfg.Disks = []config.Disk{{Path: cfg.Dir + "-disk", Bytes: 1 << 30, Class: "ssd"}}
		},
		Equip: func(name string, o *node.Options) {
			o.OnFatal = func(err error) { f.stopped.LoadOrStore(name, err) }
		},
	})
	f.ns = f.bucket("a1", "b")
	require.NoError(t, putAt(f.Cluster, "a1", f.ns, "k", patience))
	waitHealthy(t, f.Cluster)
	f.Node("c1").Resign()
	f.cutOff()
	require.NoError(t, putAt(f.Cluster, "a1", f.ns, "other", patience))
	require.NoError(t, f.Node("a1").Root().Sync(t.Context()))
	for _, name := range latecomers {
		f.Grow(name[:1], 2)
		<-f.Node(name).Ready()
	}
	require.Eventually(t, func() bool {
		return !slices.ContainsFunc(latecomers, func(name string) bool { return f.votes(name) < 2 })
	}, 2*patience, 50*time.Millisecond)
	return f
}

// votes returns in how many groups a node votes.
func (f *forkDrill) votes(name string) (n int) {
	for _, g := range f.Node(name).Groups() {
		if slices.ContainsFunc(g.Members(), func(m raftgroup.Member) bool { return m.Voter && m.Node == g.Self().Node }) {
			n++
		}
	}
	return n
}

// outbid gives the other half higher terms than c1 has, and leaders that c1 does not know.
func (f *forkDrill) outbid() {
	for _, recovered := range f.Node("c1").Groups() {
		ours, err := recovered.Standing()
		require.NoError(f.t, err)
		require.Eventually(f.t, func() bool {
			return slices.ContainsFunc([]string{"a1", "b1", "a2", "b2", "c2"}, func(name string) bool {
				return f.leadsAbove(name, recovered.ID(), ours.Term)
			})
		}, 2*patience, 50*time.Millisecond)
	}
}

// leadsAbove reports whether a latecomer leads a group in a later term. Any other leader hands over.
func (f *forkDrill) leadsAbove(name string, id raftgroup.GroupID, term uint64) bool {
	for _, g := range f.Node(name).Groups() {
		if g.ID() != id || !g.IsLeader() {
			continue
		}
		at := slices.Index(latecomers, name)
		if s, _ := g.Standing(); s.Term > term && at >= 0 {
			return true
		}
		_ = g.TransferLeadership(f.t.Context(), f.Node(latecomers[(at+1)%len(latecomers)]).ID()) // the caller tries again
	}
	return false
}

func (f *forkDrill) requireStopped(name string) {
	require.EventuallyWithT(f.t, func(collect *assert.CollectT) {
		why, _ := f.stopped.Load(name)
		err, _ := why.(error)
		require.ErrorContains(collect, err, "keep its directory and its disks")
	}, 2*patience, 50*time.Millisecond, name)
}

func (f *forkDrill) requireRecoveredHistory() {
	require.NoError(f.t, putAt(f.Cluster, "c1", f.ns, "later", patience))
	f.bucket("c1", "later")
	_, err := getAt(f.Cluster, "c1", f.ns, "after", patience)
	require.NoError(f.t, err)
	why, _ := f.stopped.Load("c1")
	require.Nil(f.t, why)
}

func TestNodesThatJoinedTheOtherHalfStop(t *testing.T) {
	inVirtualTime(t, testNodesThatJoinedTheOtherHalfStop)
}

func testNodesThatJoinedTheOtherHalfStop(t *testing.T) {
	f := startForkDrill(t)
	f.recoverAt("c1")
	require.NoError(t, putAt(f.Cluster, "c1", f.ns, "after", patience))
	f.outbid()
	f.Net.SetFaults(nil)
	for _, name := range latecomers {
		f.requireStopped(name)
		require.NotEmpty(t, f.Node(name).Groups(), "the replicas are kept")
		require.Nil(t, f.Node("c1").Root().View().NodeNamed(name))
	}
	f.requireRecoveredHistory()

	// The way back that the error names.
	disk, _ := diskOf(f.Cluster, "a2")
	for _, name := range []string{"a1", "b1", "a2", "b2", "c2"} {
		f.Kill(name)
	}
	require.NoError(t, os.Rename(f.Config("a2").Dir, filepath.Join(t.TempDir(), "kept")))
	f.Invite("a2", "c1")
	f.Restart("a2")
	<-f.Node("a2").Ready()
	if f.Node("a2").Data().ByID()[disk] == nil {
		_, err := f.Node("c1").ReopenDisk(t.Context(), f.Node("a2").ID(), f.DiskPath("a2"))
		require.NoError(t, err)
	}
	require.EqualValues(t, f.Node("a2").ID(), f.Node("c1").Root().View().Disk(disk).GetNode())
}

// The other half reaches c1 when the recovery has fenced the named nodes, and no map says so yet.
func TestNoRaftCallOfTheOtherHalfPassesDuringARecovery(t *testing.T) {
	inVirtualTime(t, testNoRaftCallOfTheOtherHalfPassesDuringARecovery)
}

func testNoRaftCallOfTheOtherHalfPassesDuringARecovery(t *testing.T) {
	f := startForkDrill(t)
	c1 := f.Node("c1")
	lastIndexes := func() (indexes []uint64) {
		for _, g := range c1.Groups() {
			s, err := g.Standing()
			require.NoError(t, err)
			indexes = append(indexes, s.LastIndex)
		}
		return indexes
	}
	cluster := c1.Recovery()
	cluster.Killpoint = func(point string) {
		if point != "recover/fenced" {
			return
		}
		before := lastIndexes()
		f.outbid()
		id := c1.ID()
		f.Net.SetFaults(func(from, _ placement.NodeID, m fabric.Method) fabric.Fault {
			return fabric.Fault{DropRequest: from == id && m == rpc.IdentityGivenUp.Number}
		})
		time.Sleep(4 * time.Second) // a leader's appends back off
		f.cutOff()
		require.Equal(t, before, lastIndexes())
	}
	_, err := cluster.Recover(t.Context(), lossyRequest)
	require.NoError(t, err)
	require.NoError(t, putAt(f.Cluster, "c1", f.ns, "after", patience))
	f.requireRecoveredHistory()
}

// The other half has no Raft call to make, as when it has moved the survivors' votes.
func TestAnyCallToASurvivorStopsTheOtherHalf(t *testing.T) {
	inVirtualTime(t, testAnyCallToASurvivorStopsTheOtherHalf)
}

func testAnyCallToASurvivorStopsTheOtherHalf(t *testing.T) {
	f := startForkDrill(t)
	f.recoverAt("c1")
	c1, a2 := f.Node("c1").ID(), f.Node("a2")
	f.Net.SetFaults(func(from, to placement.NodeID, m fabric.Method) fabric.Fault {
		return fabric.Fault{DropRequest: (from == c1) != (to == c1) && m != rpc.RootPing.Number}
	})
	_, err := a2.Recovery().Fabric.Call(t.Context(), c1, rpc.RootPing.Number, &fabric.Message{})
	require.Error(t, err)
	f.requireStopped("a2")
}

// crashWithTail kills c1 when its log has a change that its rows on disk lack.
func (l *lossDrill) crashWithTail(change func()) {
	l.fallBehind()
	l.Restart("c1")
	<-l.Node("c1").Ready()
	time.Sleep(2 * time.Second) // a node flushes its first map
	change()
	require.NoError(l.t, l.Node("c1").Root().Sync(l.t.Context()))
	l.Node("c1").Resign()
	l.Kill("c1")
}

func TestDeletionThatASurvivorSawOutlastsAnUnappliedCreation(t *testing.T) {
	inVirtualTime(t, testDeletionThatASurvivorSawOutlastsAnUnappliedCreation)
}

func testDeletionThatASurvivorSawOutlastsAnUnappliedCreation(t *testing.T) {
	l := startLossDrill(t, testcluster.Options{})
	l.addGateway()
	var revoked, kept store.Name
	l.crashWithTail(func() {
		// A new key is flushed at once, unless another was less than a second before.
		l.create("a1", store.NameAccessKey, "earlier")
		time.Sleep(400 * time.Millisecond)
		revoked, kept = l.create("a1", store.NameAccessKey, "revoked"), l.create("a1", store.NameAccessKey, "kept")
	})
	require.NoError(t, l.Node("a2").Store().DeleteName(t.Context(), revoked.Kind, revoked.Name, revoked.Gen))
	l.loseMajority()
	l.recoverAt("c1")
	for _, at := range []string{"a2", "c1"} {
		_, found := l.Node(at).Root().View().Name(revoked.Kind, revoked.Name)
		require.False(t, found)
		_, found = l.Node(at).Root().View().Name(kept.Kind, kept.Name)
		require.True(t, found)
	}
}

// An interrupted recovery has reached c1 only, and the next one loses no entry.
func TestRecoveryCompletesAGenerationThatOneSurvivorRecorded(t *testing.T) {
	inVirtualTime(t, testRecoveryCompletesAGenerationThatOneSurvivorRecorded)
}

func testRecoveryCompletesAGenerationThatOneSurvivorRecorded(t *testing.T) {
	l := startLossDrill(t, testcluster.Options{})
	ns := l.bucket("a1", "b")
	l.fallBehind()
	id, err := node.LoadIdentity(l.Config("c1").Dir)
	require.NoError(t, err)
	id.Era, id.History = 1, 1
	require.NoError(t, os.Remove(filepath.Join(l.Config("c1").Dir, "node.json")))
	require.NoError(t, id.Save(l.Config("c1").Dir))
	l.Kill("b1")
	l.Restart("c1")
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		_, err := l.Node("a1").Recovery().Recover(t.Context(), recovery.Request{Lost: []string{"b1"}, AcceptLoss: true})
		require.NoError(collect, err)
	}, 2*patience, 100*time.Millisecond)
	require.NoError(t, putAt(l.Cluster, "a1", ns, "k", patience), "the quorum needs c1")
}
