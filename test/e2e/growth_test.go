package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/testsdk"
)

// A cluster grows from one node to nine and retires the first, and no request fails.
func TestGrowFromOneNodeAndRetireIt(t *testing.T) {
	c := startCluster(t, testproc.Options{Zones: 1, Nodes: 1})
	at := c.Node("a1")
	newSDK(t, c, "a1").createBucket(t, steadyBucket)
	requireSummary(t, at, "no redundancy")
	var all []*sequence
	under := func(gateway string, step func()) {
		s, write, failed := &sequence{}, newSDK(t, c, gateway, testsdk.Once).writer(t.Context()), make(chan error, 1)
		all = append(all, s)
		go func() {
			var err error
			s.run(func(key string, value []byte) error {
				time.Sleep(200 * time.Millisecond)
				err = write(key, value)
				return err
			})
			failed <- err
		}()
		step()
		s.stopped.Store(true)
		require.NoError(t, <-failed)
	}
	cairn := func(args ...string) {
		_, err := at.Cairn(t.Context(), args...)
		require.NoError(t, err)
	}
	for _, step := range []struct{ join, before, after string }{
		{"b1 c1", "no redundancy, survives no loss (limited by data)", "survives the loss of 1 zone, no more"},
		{"a2 b2 c2", "survives the loss of 1 zone", "survives the loss of 1 zone and 1 more node"},
		{"a3 b3 c3", "survives the loss of 1 zone and 1 more node", "survives the loss of 1 zone and 1 more node"},
	} {
		under("a1", func() {
			for name := range strings.FieldsSeq(step.join) {
				_, err := c.Add(t.Context(), name, name[:1])
				require.NoError(t, err)
			}
			requireSummary(t, at, step.before)
			if strings.HasSuffix(step.before, "data)") {
				_, err := at.Cairn(t.Context(), "doctor")
				require.Error(t, err, "the hardware allows more")
			}
			if len(c.Nodes()) < 9 { // a code over all nine would leave no node to spare
				cairn("apply", "--reencode")
			}
			requireSummary(t, at, step.after)
		})
	}
	first := at
	at = c.Node("b1")
	under("b1", func() {
		cairn("apply", "--drain", "a1")
		cairn("node", "remove", "a1")
		require.Eventually(t, func() bool { return !first.Running() }, time.Minute, 100*time.Millisecond)
		requireSummary(t, at, "survives the loss of 1 zone and 1 more node")
	})
	for _, s := range all {
		s.check(t, newSDK(t, c, "c3").reader(t.Context()))
	}
	api, err := at.AdminClient()
	require.NoError(t, err)
	zones, err := api.ListZones(t.Context())
	require.NoError(t, err)
	require.Len(t, zones[0].Nodes, 2)
}

func TestAllAddressesChange(t *testing.T) {
	c := startCluster(t, testproc.Options{Zones: 3, Nodes: 1})
	gateway := newSDK(t, c, "c1")
	gateway.createBucket(t, steadyBucket)
	waitClean(t, c.Node("a1"), time.Minute)
	require.NoError(t, c.Stop())
	for _, n := range c.Nodes() {
		require.NoError(t, n.Move(c.Nodes()[0]))
	}
	require.NoError(t, c.StartAll(t.Context()))
	waitClean(t, c.Node("a1"), time.Minute)
	gateway.put(t, steadyBucket, "moved", numbered(1))
}

// Each device of one machine is emptied in turn, the one with the node's directory first.
func TestOneMachineLosesAnyDevice(t *testing.T) {
	needFUSE(t) // as root
	settings, disks := []string{"disks:"}, []string{t.TempDir(), t.TempDir(), t.TempDir()}
	for _, d := range disks {
		require.NoError(t, syscall.Mount("disk", d, "tmpfs", 0, "size=2g"))
		t.Cleanup(func() { require.NoError(t, syscall.Unmount(d, syscall.MNT_DETACH)) })
		settings = append(settings, "  - path: "+d)
	}
	c := startCluster(t, testproc.Options{Zones: 1, Nodes: 1, Settings: settings})
	n, gateway := c.Node("a1"), newSDK(t, c, "a1")
	gateway.createBucket(t, steadyBucket)
	for _, device := range append([]string{n.Dir}, append(disks, n.Dir)...) {
		requireSummary(t, n, "survives the loss of 1 disk")
		var objects sequence
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			write := newSDK(t, c, "a1", testsdk.Once).writer(t.Context())
			objects.run(func(key string, value []byte) error { return write(device+key, value) })
		}()
		require.Eventually(t, func() bool { return objects.acknowledged.Load() > 10 }, time.Minute, 10*time.Millisecond)
		n.Kill()
		<-ended
		files, err := filepath.Glob(device + "/*")
		require.NoError(t, err)
		for _, f := range files {
			require.NoError(t, os.RemoveAll(f))
		}
		require.NoError(t, c.StartAll(t.Context()))
		objects.check(t, func(key string) ([]byte, error) { return gateway.read(t.Context(), steadyBucket, device+key) })
		if device != n.Dir {
			_, err := n.Cairn(t.Context(), "disk", "replace", "a1", device)
			require.NoError(t, err)
		}
	}
}
