package e2e

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/testsdk"
)

// sequence writes numbered values one after the other, and counts those that were acknowledged.
type sequence struct {
	acknowledged atomic.Int64
	stopped      atomic.Bool
}

// numbered alternates between sizes that are stored as copies and as shards.
func numbered(i int64) []byte { return random(byte(i), 1000+int(i%2)*300_000) }

// run ends at the first error.
func (s *sequence) run(write func(name string, value []byte) error) {
	for i := int64(0); !s.stopped.Load() && write(fmt.Sprint(i), numbered(i)) == nil; i++ {
		s.acknowledged.Add(1)
		time.Sleep(20 * time.Millisecond)
	}
}

func (s *sequence) check(t *testing.T, read func(name string) ([]byte, error)) {
	t.Helper()
	for i := range s.acknowledged.Load() {
		got, err := read(fmt.Sprint(i))
		require.NoError(t, err)
		require.True(t, slices.Equal(numbered(i), got), "value %d differs", i)
	}
}

func (s sdk) writer(ctx context.Context) func(string, []byte) error {
	return func(key string, value []byte) error {
		_, err := s.PutObject(ctx, &s3.PutObjectInput{Bucket: aws.String(steadyBucket), Key: &key, Body: bytes.NewReader(value)})
		return err
	}
}

func (s sdk) reader(ctx context.Context) func(string) ([]byte, error) {
	return func(key string) ([]byte, error) { return s.read(ctx, steadyBucket, key) }
}

func readerIn(dir string) func(string) ([]byte, error) {
	return func(name string) ([]byte, error) { return os.ReadFile(filepath.Join(dir, name)) }
}

// A zone and one more node are destroyed under load. All but the writes in flight can be read,
// the cluster is recovered and takes writes, and three empty nodes make it healthy again. With
// -long it tries all 12 combinations.
func TestZoneAndNodeAreLost(t *testing.T) {
	needFUSE(t)
	for _, zone := range []string{"a", "b", "c"} {
		for _, other := range []string{"a1", "a2", "b1", "b2", "c1", "c2"} {
			if other[:1] != zone && (*long || zone+other == "ab1") {
				t.Run(zone+"+"+other, func(t *testing.T) { loseAndRecover(t, []string{zone + "1", zone + "2", other}) })
			}
		}
	}
}

func loseAndRecover(t *testing.T, lost []string) {
	c := startCluster(t, testproc.Options{})
	survivors := slices.DeleteFunc(slices.Clone(c.Nodes()), func(n *testproc.Node) bool { return slices.Contains(lost, n.Name) })
	at, addresses := survivors[0], []string{survivors[0].NBD, survivors[1].NBD, survivors[2].NBD}
	waitClean(t, at, time.Minute)
	gateway := newSDK(t, c, at.Name, testsdk.Once)
	gateway.createBucket(t, steadyBucket)
	createVolume(t, c, "disk")
	createVolume(t, c, "kept")
	_, err := at.Cairn(t.Context(), "fs", "create", filesystem)
	require.NoError(t, err)
	dir := mountFiles(t, c, t.TempDir())
	var outage client.Outage
	cairnJSON(t, at, &outage, "plan", "--without", strings.Join(lost, ","))
	require.True(t, outage.Readable && !outage.Writable, "%+v", outage)

	var objects, files sequence
	var writers, fileWriter sync.WaitGroup
	loaded, stop := context.WithCancel(t.Context())
	defer stop()
	// The owner of one volume dies, and that of the other survives with its connection.
	blocks := newVolumeLoad(loaded, "disk", []string{c.Node(lost[0]).NBD, c.Node(lost[2]).NBD}, *seed)
	defer blocks.close()
	kept, page := workload.NewDisk(t.Context(), "kept", 0, addresses[:1]), numbered(1)[:blockSize]
	defer kept.Close()
	writers.Go(func() { blocks.run(loaded) })
	writers.Go(func() { objects.run(gateway.writer(loaded)) })
	fileWriter.Go(func() {
		files.run(func(name string, value []byte) error { return os.WriteFile(filepath.Join(dir, name), value, 0o644) })
	})
	require.Eventually(t, func() bool { return min(objects.acknowledged.Load(), files.acknowledged.Load()) > 20 }, time.Minute, 10*time.Millisecond)
	require.NoError(t, kept.Write(page, 0, true))
	blocks.lostQuorum = time.Now()
	var kills sync.WaitGroup
	for _, name := range lost {
		kills.Go(c.Node(name).Kill)
	}
	kills.Wait()
	died := time.Now()
	stop()
	writers.Wait()
	files.stopped.Store(true)
	blocks.requireClean(t)

	// A leader that crashes at once forgets that its last entries are committed, and the lost half may lack them.
	time.Sleep(time.Until(died.Add(2 * time.Second)))
	survivors[2].Kill()
	require.NoError(t, survivors[2].Start())
	require.NoError(t, survivors[2].WaitReady(t.Context()))
	t.Logf("a survivor that restarted serves %v after the loss", time.Since(died).Round(100*time.Millisecond))
	time.Sleep(time.Until(died.Add(10 * time.Second)))
	readBack := func() {
		for _, n := range survivors {
			objects.check(t, newSDK(t, c, n.Name, testsdk.Once).reader(t.Context()))
		}
		files.check(t, readerIn(mountFiles(t, c, t.TempDir())))
		blocks.requireCovered(t, "disk", addresses)
		got := make([]byte, blockSize)
		require.NoError(t, kept.Read(got, 0))
		require.Equal(t, page, got)
	}
	readBack()
	began := time.Now()
	require.ErrorContains(t, gateway.writer(t.Context())("rejected", nil), "no quorum")
	require.Less(t, time.Since(began), 5*time.Second)

	for _, name := range lost {
		require.NoError(t, c.Forget(c.Node(name)))
	}
	out, err := at.Cairn(t.Context(), "recover", "--lost", strings.Join(lost, ","))
	require.NoError(t, err)
	require.Contains(t, string(out), "No acknowledged write is lost")
	require.Contains(t, string(out), "Nothing was changed")
	_, err = at.Cairn(t.Context(), "recover", "--lost", strings.Join(lost, ","), "--yes")
	require.NoError(t, err)
	blocks.lostQuorum = time.Time{}
	fileWriter.Wait()
	writeAgain(t, newSDK(t, c, at.Name), dir, addresses)
	readBack()

	for _, name := range lost {
		_, err := c.Add(t.Context(), name, name[:1])
		require.NoError(t, err)
	}
	waitClean(t, at, 5*time.Minute)
	requireSummary(t, at, "survives the loss of 1 zone and 1 more node")
	readBack()
}

// writeAgain writes to each service, beyond what the load has written.
func writeAgain(t *testing.T, gateway sdk, dir string, addresses []string) {
	value := numbered(1)
	gateway.put(t, steadyBucket, "again", value)
	require.Equal(t, value, gateway.get(t, steadyBucket, "again"))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "again"), value, 0o644))
	d := workload.NewDisk(t.Context(), "disk", 0, addresses)
	defer d.Close()
	require.NoError(t, d.Write(value[:blockSize], volumeBlocks*blockSize, true))
}

func requireSummary(t *testing.T, at *testproc.Node, want string) {
	t.Helper()
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		s, err := at.Status(t.Context())
		require.NoError(collect, err)
		require.Empty(collect, s.Dirt())
		require.True(collect, strings.HasPrefix(s.Summary, want), s.Summary)
	}, 2*time.Minute, 500*time.Millisecond)
}
