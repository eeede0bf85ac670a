package cluster

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// clocked is a cluster of three nodes whose system clocks can be set one by one, with a
// bucket that retains each version for an hour.
type clocked struct {
	*testcluster.Cluster
	t       *testing.T
	offsets map[string]*atomic.Int64
	ns      store.NS
}

func startClocked(t *testing.T) *clocked {
	c := &clocked{t: t, offsets: map[string]*atomic.Int64{"a1": {}, "b1": {}, "c1": {}}}
	c.Cluster = testcluster.Start(t, testcluster.Options{
		Zones: 3, Nodes: 1, Machines: objects,
		Equip: func(name string, o *node.Options) {
			o.Clock = func() time.Time { return time.Now().Add(time.Duration(c.offsets[name].Load())) }
		},
	})
	st := c.Node("a1").Store()
	name, err := st.CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: "locked", Owner: "o"})
	require.NoError(t, err)
	c.ns = store.MakeNS(store.KindObject, name.ID)
	rules := machine.Rules{Gen: 1, Versioning: machine.Enabled, Mode: machine.Compliance, RetainFor: time.Hour}
	require.NoError(t, machine.NewClient(st).SetRules(t.Context(), c.ns, rules))
	return c
}

func (c *clocked) set(offset time.Duration, names ...string) {
	for _, name := range names {
		c.offsets[name].Store(int64(offset))
	}
}

// put writes an object with a blob through a node.
func (c *clocked) put(via, key string) (*machine.Info, store.BlobID, error) {
	st := c.Node(via).Store()
	p, err := st.Put(c.t.Context(), store.Owner{NS: c.ns, Key: []byte(key)}, store.ClassStandard, []byte(key))
	require.NoError(c.t, err)
	info, err := machine.NewClient(st).Put(c.t.Context(), c.ns, key, &machine.Put{Body: machine.Body{Placed: []store.Placed{p}}, Size: int64(p.Len)})
	return info, p.Blob, err
}

// requireTrueTime wants objects, blobs and names that are made through a node to have the
// true time, and the version kept of the key "kept" to be still retained.
func (c *clocked) requireTrueTime(via string, kept machine.VersionID) {
	c.t.Helper()
	const slack = 10 * time.Minute
	info, blob, err := c.put(via, "probe")
	require.NoError(c.t, err)
	require.WithinDuration(c.t, time.Now(), info.Modified.Std(), slack)
	require.InDelta(c.t, store.TimeOf(time.Now()).CreatedSeconds(), blob.Created(), slack.Seconds())
	st := c.Node(via).Store()
	name, err := st.CreateName(c.t.Context(), store.Name{Kind: store.NameKeyAlias, Name: blob.String(), Owner: "o"})
	require.NoError(c.t, err)
	require.WithinDuration(c.t, time.Now(), name.Created.Std(), slack, "the root group")
	_, err = machine.NewClient(st).Delete(c.t.Context(), c.ns, "kept", machine.Removal{Of: kept})
	require.Equal(c.t, machine.ReasonLocked, store.ReasonOf(err), "%v", err)
}

// skewed returns the nodes whose clocks a node reports as wrong.
func (c *clocked) skewed(from string) (names []string) {
	n := c.Node(from)
	for _, x := range health.Compute(health.Collect(c.t.Context(), n.Fabric(), n.Root())).Conditions {
		if x.Name == "clock-skew" {
			names = append(names, x.Affected...)
		}
	}
	return names
}

// Each node in turn, so also each leader, has its clock stepped forward and back.
func TestOneWrongClock(t *testing.T) {
	t.Parallel()
	c := startClocked(t)
	kept, _, err := c.put("a1", "kept")
	require.NoError(t, err)
	for _, wrong := range c.Names() {
		for _, step := range []time.Duration{48 * time.Hour, -48 * time.Hour} {
			c.set(step, wrong)
			for _, via := range c.Names() {
				c.requireTrueTime(via, kept.Version)
			}
			require.Eventually(t, func() bool {
				names := c.skewed(wrong)
				return len(names) == 1 && names[0] == wrong
			}, patience, 50*time.Millisecond)
		}
		c.set(0, wrong)
		waitHealthy(t, c.Cluster)
	}

	c.set(48*time.Hour, "a1")
	c.restartAll()
	for _, via := range c.Names() {
		c.requireTrueTime(via, kept.Version)
	}
}

func (c *clocked) restartAll(between ...func()) {
	for _, name := range c.Names() {
		c.Kill(name)
	}
	for _, f := range between {
		f()
	}
	for _, name := range c.Names() {
		c.Restart(name)
	}
	c.WaitReady()
}

// Groups whose time is ahead when the nodes start take the first write, and judge it by the
// true time.
func TestGroupAheadIsRewound(t *testing.T) {
	t.Parallel()
	c := startClocked(t)
	kept, _, err := c.put("a1", "kept")
	require.NoError(t, err)
	c.set(48*time.Hour, c.Names()...)
	ahead, _, err := c.put("b1", "ahead")
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(48*time.Hour), ahead.Modified.Std(), time.Hour, "time follows all clocks")
	_, err = c.Node("a1").Store().CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: "ahead", Owner: "o"})
	require.NoError(t, err)

	c.restartAll(func() { c.set(0, c.Names()...) })
	for _, via := range c.Names() {
		c.requireTrueTime(via, kept.Version)
	}
	newer, _, err := c.put("c1", "ahead")
	require.NoError(t, err)
	require.Positive(t, newer.Version.Compare(ahead.Version), "versions stay in order")
	waitHealthy(t, c.Cluster)
}

// A node that resigns leads nothing when the call returns, and each group has a leader.
func TestResign(t *testing.T) { inVirtualTime(t, testResign) }

func testResign(t *testing.T) {
	c := startClocked(t)
	resigned := 0
	for _, name := range c.Names() {
		n := c.Node(name)
		for _, g := range n.Groups() {
			if g.IsLeader() {
				resigned++
			}
		}
		require.Eventually(t, func() bool {
			n.Resign()
			for _, g := range n.Groups() {
				if leader, ok := g.Leader(); !ok || leader == n.ID() {
					return false
				}
			}
			return true
		}, patience, 10*time.Millisecond)
	}
	require.NotZero(t, resigned)
}
