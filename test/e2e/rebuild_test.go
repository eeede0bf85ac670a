package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"cairn/internal/testproc"
)

var rebuildMiB = flag.Int("rebuild", 0, "MiB that the cluster of TestRebuild holds; 0 skips it")

const (
	rebuildBucket = "rebuild"
	rebuildObject = 8 << 20
	// rebuildRequest is the size of the load's requests, enough to be erasure-coded.
	rebuildRequest = 512 << 10
)

// TestRebuild wipes the data of one node of six under load. No request fails, and the
// cluster becomes whole by itself. Times are printed, not judged.
func TestRebuild(t *testing.T) {
	if *rebuildMiB <= 0 {
		t.Skip("a measurement: give -rebuild MiB")
	}
	c := startCluster(t, testproc.Options{Settings: []string{"down_out: 10s"}})
	a1, victim := c.Node("a1"), c.Node("b1")
	speed := diskSpeed(t, victim.Dir)
	l := &rebuildLoad{
		gateways: []sdk{newSDK(t, c, "a1"), newSDK(t, c, "a2"), newSDK(t, c, "b2"), newSDK(t, c, "c2")},
		objects:  max(*rebuildMiB<<20/rebuildObject, 1),
	}
	l.bytes = random(1, rebuildObject+l.objects)
	l.gateways[0].createBucket(t, rebuildBucket)
	for i := range l.objects {
		l.gateways[i%len(l.gateways)].put(t, rebuildBucket, fmt.Sprint(i), l.object(i))
	}
	waitClean(t, a1, 10*time.Minute)
	calm := func() { time.Sleep(min(10*time.Second+time.Duration(l.objects)*100*time.Millisecond, time.Minute)) }
	l.during(t, "warming up", calm)
	before := l.during(t, "before", calm)

	lost := segmentBytes(t, a1, victim.Name)
	l.during(t, "wiped, not yet given up", func() {
		victim.Kill()
		require.NoError(t, os.RemoveAll(filepath.Join(victim.Dir, "disk")))
		require.NoError(t, victim.Start())
		awaitRepair(t, a1, func(s *testproc.Status) bool { return s.Repairs.Slots+s.Repairs.Lost > 0 })
	})
	began := time.Now()
	during := l.during(t, "during repair", func() {
		awaitRepair(t, a1, func(s *testproc.Status) bool { return s.Repairs.Done == s.Repairs.Total })
	})
	took := time.Since(began)
	t.Logf("p99 during repair is %.2f times that before", float64(during)/float64(before))
	t.Logf("%d MiB rebuilt in %v: %.1f MiB/s; the disk alone writes and syncs %.0f MiB/s",
		lost>>20, took.Round(time.Second), float64(lost>>20)/took.Seconds(), speed)
	waitClean(t, a1, 10*time.Minute)

	// With three of six nodes left, each read needs a shard that was rebuilt. Only their
	// data is taken from the others, so that metadata keeps its majorities.
	for _, name := range []string{"a2", "b2", "c2"} {
		n := c.Node(name)
		n.Kill()
		require.NoError(t, os.RemoveAll(filepath.Join(n.Dir, "disk")))
	}
	require.NoError(t, c.StartAll(t.Context()))
	_, err := a1.WaitSettled(t.Context())
	require.NoError(t, err)
	for i := range l.objects {
		require.True(t, bytes.Equal(l.object(i), l.gateways[0].get(t, rebuildBucket, fmt.Sprint(i))), "object %d", i)
	}
}

// awaitRepair polls the status until done, and logs the progress now and then.
func awaitRepair(t *testing.T, at *testproc.Node, done func(*testproc.Status) bool) {
	for i := 0; ; i++ {
		s, err := at.Status(t.Context())
		require.NoError(t, err)
		if done(s) {
			return
		}
		if i%10 == 1 {
			text, err := at.Cairn(t.Context(), "status")
			require.NoError(t, err)
			_, text, _ = bytes.Cut(text, []byte("\nrepair "))
			t.Logf("repair %s", text)
		}
		time.Sleep(time.Second)
	}
}

// rebuildLoad is a client at each gateway that reads parts of the objects, and writes once
// in ten times.
type rebuildLoad struct {
	gateways []sdk
	objects  int
	bytes    []byte
}

func (l *rebuildLoad) object(i int) []byte { return l.bytes[i : i+rebuildObject] }

// during runs the load as long as f does, and returns its p99.
func (l *rebuildLoad) during(t *testing.T, phase string, f func()) time.Duration {
	t.Helper()
	running, stop := context.WithCancel(t.Context())
	defer stop()
	var clients errgroup.Group
	times := make([][]time.Duration, len(l.gateways))
	for i, s := range l.gateways {
		clients.Go(func() error {
			for tick := time.Tick(50 * time.Millisecond); ; <-tick {
				began := time.Now()
				err := l.request(t.Context(), s)
				times[i] = append(times[i], time.Since(began))
				if err != nil || running.Err() != nil {
					return err
				}
			}
		})
	}
	f()
	stop()
	require.NoError(t, clients.Wait(), phase)
	all := slices.Concat(times...)
	slices.Sort(all)
	p99 := all[len(all)*99/100]
	t.Logf("%s: %d requests, p50 %v, p99 %v", phase, len(all), all[len(all)/2].Round(time.Microsecond), p99.Round(time.Microsecond))
	return p99
}

func (l *rebuildLoad) request(ctx context.Context, s sdk) error {
	i, off := rand.N(l.objects), rand.N(rebuildObject-rebuildRequest)
	part, bucket := l.object(i)[off:off+rebuildRequest], aws.String(rebuildBucket)
	if rand.N(10) == 0 {
		_, err := s.PutObject(ctx, &s3.PutObjectInput{Bucket: bucket, Key: aws.String(fmt.Sprint("load/", off)), Body: bytes.NewReader(part)})
		return err
	}
	out, err := s.GetObject(ctx, &s3.GetObjectInput{
		Bucket: bucket, Key: aws.String(fmt.Sprint(i)), Range: aws.String(fmt.Sprintf("bytes=%d-%d", off, off+len(part)-1)),
	})
	if err != nil {
		return err
	}
	defer out.Body.Close()
	got := bytes.NewBuffer(make([]byte, 0, len(part)+bytes.MinRead))
	if _, err = got.ReadFrom(out.Body); err == nil && !bytes.Equal(got.Bytes(), part) {
		return fmt.Errorf("object %d has other bytes from %d", i, off)
	}
	return err
}

// segmentBytes returns what the disks of a node hold.
func segmentBytes(t *testing.T, at *testproc.Node, name string) (used int64) {
	var status struct {
		Zones []struct {
			Nodes []struct {
				Name  string
				Disks []struct{ Used int64 }
			}
		}
	}
	out, err := at.Cairn(t.Context(), "status", "--json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(out, &status))
	for _, z := range status.Zones {
		for _, n := range z.Nodes {
			if n.Name == name {
				used += n.Disks[0].Used
			}
		}
	}
	return used
}

// diskSpeed returns the MiB a second at which a file in dir takes synced pieces as large as
// shards.
func diskSpeed(t *testing.T, dir string) float64 {
	const pieces = 96
	f, err := os.CreateTemp(dir, "speed")
	require.NoError(t, err)
	defer os.Remove(f.Name())
	defer f.Close()
	piece := random(2, rebuildObject/3)
	began := time.Now()
	for range pieces {
		_, err := f.Write(piece)
		require.NoError(t, err)
		require.NoError(t, f.Sync())
	}
	return float64(pieces*len(piece)>>20) / time.Since(began).Seconds()
}
