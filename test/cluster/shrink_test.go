package cluster

import (
	"bytes"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/control"
	blocks "github.com/cairn-storage/cairn/blockapi/machine"
	filefsm "github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/node/topology"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// shrink applies a drain, whatever protection it costs.
func (o operator) shrink(names ...string) {
	o.t.Helper()
	n := o.c.Node("a1")
	require.EventuallyWithT(o.t, func(t *assert.CollectT) { // a busy node may not respond in time
		plan, err := topology.ProposeOrShrink(o.t.Context(), o.facts(), topology.Change{Drain: names}, data.NewClient(n.Fabric()))
		require.NoError(t, err)
		require.NoError(t, n.Root().Propose(o.t.Context(), plan.Command, nil))
	}, patience, 200*time.Millisecond)
}

func standardCode(c *testcluster.Cluster) string {
	p, _ := placement.Select(c.Node("a1").Root().View().Policies(), store.ClassStandard, store.MaxBlob)
	return p.Code()
}

// storeClasses writes an object in each S3 storage class that has a class of its own in the engine.
func storeClasses(t *testing.T, cl *s3.Client) (check func()) {
	body := noise(300_000)
	classes := []types.StorageClass{types.StorageClassStandardIa, types.StorageClassOnezoneIa, types.StorageClassGlacierIr}
	for _, class := range classes {
		_, err := cl.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String(bucket), Key: aws.String(string(class)), StorageClass: class, Body: bytes.NewReader(body)})
		require.NoError(t, err)
	}
	return func() {
		for _, class := range classes {
			out, err := cl.GetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String(bucket), Key: aws.String(string(class))})
			require.NoError(t, err)
			var got bytes.Buffer
			_, err = got.ReadFrom(out.Body)
			require.NoError(t, err)
			require.NoError(t, out.Body.Close())
			require.True(t, bytes.Equal(body, got.Bytes()), class)
		}
	}
}

// Under load six nodes become one. A node is killed during the first re-encoding, and each drained
// node is switched off as soon as that is called safe. No request fails, and the shards of the
// wider codes are dropped.
func TestShrinkFromSixNodesToOne(t *testing.T) {
	t.Parallel()
	type step struct {
		drain []string
		code  string
	}
	steps := []step{{[]string{"c2"}, "RS(2,3)"}, {[]string{"a2", "b1", "b2", "c1"}, "single copy"}}
	if os.Getenv("TEST_CAIRN_ALL") != "" {
		steps = []step{steps[0], {[]string{"b2"}, "3 copies"}, {[]string{"a2"}, "3 copies"}, {[]string{"c1"}, "2 copies"}, {[]string{"b1"}, "single copy"}}
	}
	var held atomic.Bool
	c := testcluster.Start(t, testcluster.Options{
		Machines: func() []store.Machine { return append(objects(), blocks.New(), filefsm.New()) },
		Equip: func(name string, o *node.Options) {
			o.Killpoint = func(point string) {
				for point == "reencode/complete" && name == "b1" && held.Load() {
					time.Sleep(50 * time.Millisecond)
				}
			}
		},
	})
	defer held.Store(false)
	cl, st := gateway(t, c, "a1"), c.Node("a1").Store()
	o := operator{t, c, control.New(control.Config{Store: st, Logger: testcluster.Logger(t)})}
	_, err := cl.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String(bucket)})
	require.NoError(t, err)
	checks := []func(){storeClasses(t, cl), storeFiles(t, st)}
	id, h := newVolume(t, st), volumeHost(t, c, "a1")
	written := writeVolume(t, h, id, 0, 16, 4096)
	written.await(t, 32)
	written.stop()
	attached, err := h.Open(t.Context(), id)
	require.NoError(t, err)
	w := writePaced(cl, 1, 400*time.Millisecond)
	defer w.stop()
	w.await(t, 5)

	held.Store(true)
	for _, s := range steps {
		o.shrink(s.drain...)
		if held.Load() {
			o.await(func(p *topology.Progress) bool { return p.Reencoding != nil && p.Reencoding.Done > 0 })
			c.Kill("b2")
			held.Store(false)
			c.Restart("b2")
		}
		o.complete(s.code)
		require.Equal(t, s.code, standardCode(c))
		for _, name := range s.drain {
			c.Kill(name)
		}
		w.await(t, 2)
		require.NoError(t, c.Node("a1").Root().RemoveNodes(t.Context(), o.facts().Plan.GetNodes()))
	}

	l := w.stop()
	require.Empty(t, l.failed)
	waitPaid(t, c)
	written.check(t, attached)
	attached.Close()
	require.NoError(t, h.Close())
	awaitStrays(t, c, 13*time.Hour, 0)
	l.check(t, cl)
	for _, check := range checks {
		check()
	}
}

// A node is lost for good, and no other can take its shards. What was written without it is whole
// after the re-encoding, also where the missing slot is one that the narrower code does not have.
func TestShrinkAroundALostNode(t *testing.T) {
	t.Parallel()
	c, cl := start(t, testcluster.Options{DownOut: 5 * time.Second})
	o := operator{t, c, control.New(control.Config{Store: c.Node("a1").Store(), Logger: testcluster.Logger(t)})}
	w := writePaced(cl, 1, 20*time.Millisecond)
	defer w.stop()
	w.await(t, 5)
	lost, _ := diskOf(c, "c2")
	c.Kill("c2")
	w.await(t, 40)
	l := w.stop()

	o.shrink("c2")
	o.complete("without c2")
	require.False(t, slices.ContainsFunc(c.Node("a1").Root().View().PGs(), func(pg *placement.PG) bool { return pg.Has(lost) }))
	waitPaid(t, c)
	c.Kill("b1")
	c.Kill("b2")
	l.check(t, cl)
}
