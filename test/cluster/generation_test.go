package cluster

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	blocks "github.com/cairn-storage/cairn/blockapi/machine"
	files "github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// lossDrill is a cluster whose voters are a1, b1 and c1. The tests stop c1, change something, lose
// the other two, and recover from c1's old log.
type lossDrill struct {
	*testcluster.Cluster
	t *testing.T
}

var lossyRequest = recovery.Request{Lost: []string{"a1", "b1"}, AcceptLoss: true}

func startLossDrill(t *testing.T, o testcluster.Options) *lossDrill {
	o.Zones, o.Nodes, o.Machines = 3, 1, allMachines
	return &lossDrill{testcluster.Start(t, o), t}
}

// addGateway adds a2, which gets no vote.
func (l *lossDrill) addGateway() {
	l.Grow("a", 2)
	select {
	case <-l.Node("a2").Ready():
	case <-time.After(patience):
		require.Fail(l.t, "a2 is not ready")
	}
}

// fallBehind stops c1 once it has all entries so far.
func (l *lossDrill) fallBehind() {
	require.Eventually(l.t, func() bool {
		return !slices.ContainsFunc(health.Compute(factsAt(l.t, l.Cluster, "c1")).Metadata.Groups, func(g health.Group) bool {
			return g.Leader == "" || slices.ContainsFunc(g.Replicas, func(r health.Replica) bool { return r.Lag > 0 })
		})
	}, patience, 50*time.Millisecond)
	require.NoError(l.t, l.Node("c1").Root().Sync(l.t.Context()))
	l.Node("c1").Resign()
	l.Stop("c1")
}

func (l *lossDrill) loseMajority() {
	l.Kill("a1")
	l.Kill("b1")
	l.Restart("c1")
}

// recoverAt repeats the recovery until it succeeds: a node that has just started first reads its map.
func (l *lossDrill) recoverAt(name string) (plan *recovery.Plan) {
	require.EventuallyWithT(l.t, func(collect *assert.CollectT) {
		var err error
		plan, err = l.Node(name).Recovery().Recover(l.t.Context(), lossyRequest)
		require.NoError(collect, err)
	}, 2*patience, 100*time.Millisecond)
	return plan
}

func (l *lossDrill) create(at string, kind store.NameKind, name string) store.Name {
	n, err := l.Node(at).Store().CreateName(l.t.Context(), store.Name{Kind: kind, Name: name, Owner: "o"})
	require.NoError(l.t, err)
	return n
}

func (l *lossDrill) bucket(at, name string) store.NS {
	return store.MakeNS(store.KindObject, l.create(at, store.NameBucket, name).ID)
}

func (l *lossDrill) update(at string, n store.Name, attrs string) store.Name {
	n.Attrs = []byte(attrs)
	n, err := l.Node(at).Store().UpdateName(l.t.Context(), n)
	require.NoError(l.t, err)
	return n
}

func (l *lossDrill) conditions(at string) (names []string) {
	for _, c := range health.Compute(factsAt(l.t, l.Cluster, at)).Conditions {
		names = append(names, c.Name)
	}
	return names
}

// issued are numbers that outlive the log entries that issued them.
type issued struct {
	name, nameGen, writer, rangeID     uint64
	dir, file, session, fileSnapshot   uint64
	volume, epoch, volumeOfEmptyFamily uint64
}

// namespaces exist before the loss.
type namespaces struct {
	settings                  store.Name
	filesystem, family, empty store.NS
	volume                    blocks.Branch
}

func (l *lossDrill) prepare() (n namespaces) {
	ctx, st := l.t.Context(), l.Node("a1").Store()
	n.settings = l.create("a1", store.NameBucket, "settings")
	n.filesystem = store.MakeNS(store.KindFile, l.create("a1", store.NameFilesystem, "fs").ID)
	n.family = store.MakeNS(store.KindBlock, l.create("a1", store.NameVolume, "family").ID)
	n.empty = store.MakeNS(store.KindBlock, l.create("a1", store.NameVolume, "empty").ID)
	_, err := files.NewClient(st, n.filesystem).Format(ctx, &files.Format{Mode: 0o777})
	require.NoError(l.t, err)
	require.NoError(l.t, files.NewClient(st, n.filesystem).Divide(ctx))
	n.volume = l.createVolume("a1", n.family)
	return n
}

func (l *lossDrill) createVolume(at string, family store.NS) blocks.Branch {
	b, err := blocks.NewClient(l.Node(at).Store()).CreateVolume(l.t.Context(), family, &blocks.CreateVolume{Attributes: blocks.Attributes{Spec: blocks.Spec{Size: 1}}})
	require.NoError(l.t, err)
	return b
}

// issue has one number of each kind issued. It does the same before and after the loss.
func (l *lossDrill) issue(at string, n namespaces) (i issued) {
	t, ctx, st := l.t, l.t.Context(), l.Node(at).Store()
	ns := l.bucket(at, "new")
	i.name, i.rangeID = ns.ID(), l.Node(at).Root().View().Ranges(ns)[0].Id
	settings, err := st.ReadName(ctx, n.settings.Kind, n.settings.Name)
	require.NoError(t, err)
	i.nameGen = l.update(at, settings, at).Gen
	id, err := node.LoadIdentity(l.Config(at).Dir)
	require.NoError(t, err)
	i.writer = uint64(id.Writer)

	fs := files.NewClient(st, n.filesystem)
	opened, err := fs.OpenSession(ctx, &files.OpenSession{Host: at, Lease: files.MaxLease})
	require.NoError(t, err)
	who := files.Caller{Session: opened.Session}
	dir, err := fs.Make(ctx, &files.Make{Caller: who, Dir: files.Root, Name: "dir", Type: files.TypeDir})
	require.NoError(t, err)
	file, err := fs.Make(ctx, &files.Make{Caller: who, Dir: files.Root, Name: "file", Type: files.TypeFile})
	require.NoError(t, err)
	snapshot, err := fs.TakeSnapshot(ctx, &files.TakeSnapshot{Name: "snapshot"})
	require.NoError(t, err)
	i.session, i.dir, i.file, i.fileSnapshot = uint64(opened.Session), uint64(dir.Ino), uint64(file.Ino), uint64(snapshot.ID)

	i.volume, i.volumeOfEmptyFamily = uint64(l.createVolume(at, n.family)), uint64(l.createVolume(at, n.empty))
	row, err := blocks.NewClient(st).Volume(ctx, n.family, n.volume)
	require.NoError(t, err)
	claimed, err := blocks.NewClient(st).Claim(ctx, n.family, &blocks.Claim{Branch: n.volume, Owner: at, Epoch: row.Volume.Epoch, Lease: 10_000})
	require.NoError(t, err)
	i.epoch = claimed.Volume.Epoch
	return i
}

func (i issued) requireAbove(t *testing.T, lost issued) {
	t.Helper()
	list := func(i issued) []uint64 {
		return []uint64{i.name, i.nameGen, i.writer, i.rangeID, i.dir, i.file, i.session, i.fileSnapshot, i.volume, i.epoch, i.volumeOfEmptyFamily}
	}
	for k, number := range list(i) {
		require.Greater(t, number, list(lost)[k], "field %d of %+v, after %+v", k, i, lost)
	}
}

// The recovery breaks off when the root group has its new voters, and the coordinator crashes.
func TestRecoveryWithLossIssuesNoNumberTwice(t *testing.T) {
	inVirtualTime(t, testRecoveryWithLossIssuesNoNumberTwice)
}

func testRecoveryWithLossIssuesNoNumberTwice(t *testing.T) {
	var interrupt atomic.Pointer[context.CancelFunc]
	l := startLossDrill(t, testcluster.Options{Equip: func(_ string, o *node.Options) {
		o.Killpoint = func(point string) {
			if cancel := interrupt.Load(); cancel != nil && point == "recover/forced" {
				(*cancel)()
			}
		}
	}})
	n := l.prepare()
	l.fallBehind()
	l.Stop("b1")
	l.Restart("b1") // for a new writer number
	<-l.Node("b1").Ready()
	lost := l.issue("b1", n)
	l.loseMajority()

	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	interrupt.Store(&cancel)
	for ctx.Err() == nil {
		_, err := l.Node("c1").Recovery().Recover(ctx, lossyRequest)
		require.Error(t, err)
		time.Sleep(50 * time.Millisecond)
	}
	require.ErrorIs(t, ctx.Err(), context.Canceled)
	// The root group goes on by itself. The first name that it issues is of the new generation.
	early, err := l.Node("c1").Root().CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: "early"})
	for deadline := time.Now().Add(patience); err != nil && early.ID == 0 && time.Now().Before(deadline); {
		early, err = l.Node("c1").Root().CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: "early"})
	}
	require.Greater(t, early.ID, lost.name, "%v", err)
	l.Kill("c1")
	l.Restart("c1")

	require.NotZero(t, l.recoverAt("c1").Generation)
	l.issue("c1", n).requireAbove(t, lost)
	require.Contains(t, l.conditions("c1"), "collection-held")

	require.NoError(t, l.Node("c1").Root().AcceptRestore(t.Context()))
	require.Zero(t, l.recoverAt("c1").Generation, "a finished recovery begins no other")
	require.NotContains(t, l.conditions("c1"), "collection-held")
}

// a2 has no replica. Its map is ahead of the log that the root group goes on from.
func TestSurvivorsKeepAndReloadTheirMaps(t *testing.T) {
	inVirtualTime(t, testSurvivorsKeepAndReloadTheirMaps)
}

func testSurvivorsKeepAndReloadTheirMaps(t *testing.T) {
	l := startLossDrill(t, testcluster.Options{})
	l.addGateway()
	settings, revoked := l.create("a1", store.NameBucket, "settings"), l.create("a1", store.NameBucket, "revoked")
	l.fallBehind()
	for i := range 20 {
		settings = l.update("a2", settings, fmt.Sprint(i))
	}
	seen := l.bucket("a2", "seen")
	require.NoError(t, l.Node("a2").Store().DeleteName(t.Context(), revoked.Kind, revoked.Name, revoked.Gen))
	l.loseMajority()
	l.recoverAt("c1")

	fresh := l.bucket("c1", "fresh")
	require.NoError(t, putAt(l.Cluster, "c1", fresh, "k", patience))
	_, err := getAt(l.Cluster, "a2", fresh, "k", patience)
	require.NoError(t, err)
	require.NoError(t, putAt(l.Cluster, "c1", seen, "k", patience))
	for _, at := range []string{"a2", "c1"} {
		view := l.Node(at).Root().View()
		now, _ := view.Name(settings.Kind, settings.Name)
		require.Equal(t, "19", string(now.Attrs))
		require.Greater(t, now.Gen, settings.Gen, "caches go by the gen")
		_, found := view.Name(revoked.Kind, revoked.Name)
		require.False(t, found)
	}
}

// Only the lost entries knew of a2, and only a2's map of a bucket.
func TestNodeThatJoinedInLostEntriesStaysAMember(t *testing.T) {
	inVirtualTime(t, testNodeThatJoinedInLostEntriesStaysAMember)
}

func testNodeThatJoinedInLostEntriesStaysAMember(t *testing.T) {
	l := startLossDrill(t, testcluster.Options{})
	l.fallBehind()
	l.addGateway()
	lost := l.bucket("a2", "lost")
	a2 := l.Node("a2")
	l.loseMajority()
	l.recoverAt("c1")

	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		view := l.Node("c1").Root().View()
		require.EqualValues(collect, a2.ID(), view.NodeNamed("a2").GetId())
		for id := range a2.Data().ByID() {
			require.EqualValues(collect, a2.ID(), view.Disk(id).GetNode())
		}
	}, patience, 50*time.Millisecond)
	require.Empty(t, a2.Root().View().Ranges(lost))
	l.Wipe("b1")
	l.Invite("b1", "c1")
	require.Greater(t, l.Node("c1").Root().View().NodeNamed("b1").Id, uint32(a2.ID()))
}

func TestOnlyAProvenDeletionMakesBlobsDead(t *testing.T) {
	inVirtualTime(t, testOnlyAProvenDeletionMakesBlobsDead)
}

func testOnlyAProvenDeletionMakesBlobsDead(t *testing.T) {
	l := startLossDrill(t, testcluster.Options{})
	l.fallBehind()
	lost := l.bucket("a1", "lost")
	l.loseMajority()
	l.recoverAt("c1")

	rows, blob := l.Node("c1").Ranges().Rows, store.MakeBlobID(1, 1, 1, 1)
	dead := func(ns store.NS) bool {
		dead, _, err := rows.Resolve(t.Context(), ns, []byte("k"), blob)
		require.NoError(t, err)
		statuses, err := rows.Settle(t.Context(), []store.Owned{{Owner: store.Owner{NS: ns, Key: []byte("k")}, Blob: blob}})
		require.NoError(t, err)
		require.Equal(t, dead, statuses[0].State.String() == "DEAD")
		return dead
	}
	require.False(t, dead(lost), "the loss is not accepted")
	require.NoError(t, l.Node("c1").Root().AcceptRestore(t.Context()))
	require.True(t, dead(lost))
	require.False(t, dead(store.MakeNS(store.KindObject, 1<<40)), "no entry of this log has issued the number")
}

func TestRecoveryWithLossRaisesAnOldCluster(t *testing.T) {
	inVirtualTime(t, testRecoveryWithLossRaisesAnOldCluster)
}

func testRecoveryWithLossRaisesAnOldCluster(t *testing.T) {
	l := startLossDrill(t, testcluster.Options{Configure: func(c *config.Config) { c.MaxVersion = 3 }})
	l.fallBehind()
	lost := l.bucket("a1", "lost")
	l.loseMajority()
	l.Stop("c1")
	l.Config("c1").MaxVersion = 0
	l.Restart("c1")
	require.True(t, l.recoverAt("c1").Finalizes)
	require.Equal(t, version.V4, l.Node("c1").Root().View().Version())
	require.Greater(t, l.bucket("c1", "new").ID(), lost.ID())
}

// cutOff partitions c1 from the others. Of the calls from c1, those that pass get through.
func (l *lossDrill) cutOff(pass ...fabric.Method) {
	c1 := l.Node("c1").ID()
	l.Net.SetFaults(func(from, to placement.NodeID, m fabric.Method) fabric.Fault {
		return fabric.Fault{DropRequest: (from == c1) != (to == c1) && !(from == c1 && slices.Contains(pass, m))}
	})
}

// The given-up majority cannot call the survivor, so only the survivor can tell it.
func TestGivenUpNodesStopWhenASurvivorReachesThem(t *testing.T) {
	inVirtualTime(t, testGivenUpNodesStopWhenASurvivorReachesThem)
}

func testGivenUpNodesStopWhenASurvivorReachesThem(t *testing.T) {
	stopped := make(chan error, 2)
	l := startLossDrill(t, testcluster.Options{Equip: func(_ string, o *node.Options) {
		o.OnFatal = func(err error) { stopped <- err }
	}})
	ns := l.bucket("a1", "b")
	require.NoError(t, putAt(l.Cluster, "a1", ns, "k", patience))
	l.cutOff()
	l.recoverAt("c1")
	l.cutOff(rpc.IdentityGivenUp.Number)
	for range 2 {
		select {
		case err := <-stopped:
			require.ErrorContains(t, err, "`cairn recover` gave it up as lost")
			require.ErrorContains(t, err, "keep its directory and its disks")
		case <-time.After(patience):
			require.Fail(t, "a given-up node goes on")
		}
	}
	_, err := getAt(l.Cluster, "a1", ns, "k", 500*time.Millisecond)
	require.Error(t, err)

	id := l.Node("a1").ID()
	l.Kill("a1")
	f := l.Net.Join(id)
	defer f.Close()
	_, err = node.Open(l.Config("a1"), node.Options{Fabric: f, Logger: testcluster.Logger(t)})
	require.ErrorContains(t, err, "`cairn recover` gave it up as lost")
	require.NotContains(t, l.conditions("c1"), "cluster-split")
}

func TestBothRecoveredHalvesReportTheSplit(t *testing.T) {
	inVirtualTime(t, testBothRecoveredHalvesReportTheSplit)
}

func testBothRecoveredHalvesReportTheSplit(t *testing.T) {
	l := startLossDrill(t, testcluster.Options{Equip: func(name string, o *node.Options) {
		o.OnFatal = func(err error) { t.Errorf("%s has stopped: %v", name, err) }
	}})
	l.cutOff()
	l.recoverAt("c1")
	other := recovery.Request{Lost: []string{"c1"}, AcceptLoss: true}
	_, err := l.Node("a1").Recovery().Recover(t.Context(), other)
	require.NoError(t, err)
	l.Net.SetFaults(nil)
	for _, at := range []string{"a1", "c1"} {
		require.Eventually(t, func() bool { return slices.Contains(l.conditions(at), "cluster-split") }, patience, 100*time.Millisecond)
	}

	l.Stop("c1")
	require.Contains(t, l.conditions("a1"), "cluster-split", "silence does not prove that the other half is off")
	_, err = l.Node("a1").Recovery().Recover(t.Context(), other)
	require.NoError(t, err)
	require.NotContains(t, l.conditions("a1"), "cluster-split")
}
