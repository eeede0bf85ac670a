package cluster

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/host"
	blocks "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	files "github.com/cairn-storage/cairn/fileapi/machine"
	filefsm "github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// halves splits six nodes so that each half has two zones. It returns a node of the half with
// the given one, and a node of the other half.
func halves(c *testcluster.Cluster, with string) (near, far string, split func()) {
	first := []string{"a1", "a2", "b1"}
	near, far = "a2", "c2"
	if !slices.Contains(first, with) {
		near, far = far, near
	}
	inFirst := map[placement.NodeID]bool{}
	for _, name := range first {
		inFirst[c.Node(name).ID()] = true
	}
	return near, far, func() {
		c.Net.SetFaults(func(from, to placement.NodeID, _ fabric.Method) fabric.Fault {
			return fabric.Fault{DropRequest: inFirst[from] != inFirst[to]}
		})
	}
}

// inVain runs calls that cannot be committed, and waits until both halves serve reads.
func inVain(t *testing.T, calls ...func(context.Context) error) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	var running sync.WaitGroup
	for _, call := range calls {
		running.Go(func() {
			if call(ctx) == nil {
				t.Error("half of the voters have acknowledged a write")
			}
		})
	}
	running.Wait()
	<-ctx.Done()
}

func requireUndecided(t *testing.T, err error) {
	t.Helper()
	require.True(t, store.NoQuorum(err), "%v", err)
}

func TestEvenPartitionBlocksOnlyTheObjectsInFlight(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := testcluster.Start(t, testcluster.Options{Machines: objects})
		ns := newBucketAt(t, c, "a1")
		waitHealthy(t, c)
		require.NoError(t, putAt(c, "a1", ns, "acknowledged", patience))
		near, far, split := halves(c, leaderOf(c, ns))
		split()
		inVain(t, func(context.Context) error { return putAt(c, near, ns, "in flight", time.Second) })

		_, err := getAt(c, near, ns, "in flight", patience)
		requireUndecided(t, err)
		_, err = getAt(c, far, ns, "in flight", patience)
		require.Equal(t, store.KindNotFound, store.KindOf(err))
		for _, name := range []string{near, far} {
			got, err := getAt(c, name, ns, "acknowledged", patience)
			require.NoError(t, err)
			require.Equal(t, "acknowledged", got)
		}
	})
}

func TestEvenPartitionBlocksOnlyTheNamesInFlight(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := testcluster.Start(t, testcluster.Options{Machines: objects})
		ns := newBucketAt(t, c, "a1")
		waitHealthy(t, c)
		near, _, split := halves(c, rootLeader(c))
		client := c.Node(near).Root()
		split()
		inVain(t, func(ctx context.Context) error {
			_, err := client.CreateName(ctx, store.Name{Kind: store.NameBucket, Name: "in-flight", Owner: "o"})
			return err
		})

		_, err := client.ReadName(t.Context(), store.NameBucket, "in-flight")
		requireUndecided(t, err)
		_, err = client.Lookup(t.Context(), store.NameBucket, "in-flight")
		requireUndecided(t, err)
		_, err = client.ReadName(t.Context(), store.NameBucket, bucket)
		require.NoError(t, err)
		directory, err := client.Directory(t.Context(), ns, 0)
		require.NoError(t, err)
		require.Len(t, directory.Ranges, 1)
	})
}

func TestEvenPartitionBlocksOnlyTheFilesInFlight(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		ctx := t.Context()
		c := testcluster.Start(t, testcluster.Options{Machines: func() []store.Machine { return []store.Machine{filefsm.New()} }})
		row, err := c.Node("a1").Store().CreateName(ctx, store.Name{Kind: store.NameFilesystem, Name: "fs", Owner: "o"})
		require.NoError(t, err)
		ns := store.MakeNS(store.KindFile, row.ID)
		_, err = files.NewClient(c.Node("a1").Store(), ns).Format(ctx, &files.Format{Mode: 0o777})
		require.NoError(t, err)
		waitHealthy(t, c)
		near, far, split := halves(c, leaderOf(c, ns))
		cl := files.NewClient(c.Node(near).Store(), ns)
		session, err := cl.OpenSession(ctx, &files.OpenSession{Host: "h", Lease: files.MaxLease})
		require.NoError(t, err)
		who := files.Caller{Session: session.Session}
		create := func(ctx context.Context, name string) (*files.Made, error) {
			return cl.Make(ctx, &files.Make{Caller: who, Dir: files.Root, Name: name, Type: files.TypeFile, Mode: 0o666, Exclusive: true})
		}
		written, err := create(ctx, "written")
		require.NoError(t, err)
		_, err = create(ctx, "untouched")
		require.NoError(t, err)
		split()
		inVain(t, func(ctx context.Context) error {
			_, err := cl.Write(ctx, &files.Write{Caller: who, Ino: written.Ino, Append: true, Slices: []files.Slice{{Data: []byte("new")}}})
			return err
		}, func(ctx context.Context) error {
			_, err := create(ctx, "created")
			return err
		})

		for _, name := range []string{"written", "created"} {
			_, err = cl.Lookup(ctx, &files.Caller{}, files.Root, name)
			requireUndecided(t, err)
		}
		_, err = cl.Entries(ctx, files.Root, 0, 10, false)
		requireUndecided(t, err)
		for _, name := range []string{near, far} {
			cl := files.NewClient(c.Node(name).Store(), ns)
			root, err := cl.Attr(ctx, files.Root)
			require.NoError(t, err)
			require.EqualValues(t, 2, root.Size)
			_, err = cl.Space(ctx, files.Root)
			require.NoError(t, err, "a new mount needs it")
			_, err = cl.Load(ctx)
			require.NoError(t, err, "a new mount needs it")
			_, err = cl.Lookup(ctx, &files.Caller{}, files.Root, "untouched")
			require.NoError(t, err)
		}
	})
}

// The owner is in the leader's half, so its attempts to seal and flush the journal stay undecided.
func TestEvenPartitionBlocksOnlyTheBlocksInFlight(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const size = 4096
		c := testcluster.Start(t, testcluster.Options{Machines: func() []store.Machine { return []store.Machine{blocks.New()} }})
		id := newVolume(t, c.Node("a1").Store())
		waitHealthy(t, c)
		near, far, split := halves(c, leaderOf(c, id.Family))
		hosts := map[string]*host.Host{}
		for _, name := range c.Names() {
			hosts[name] = volumeHost(t, c, name)
			defer hosts[name].Close()
		}
		owner, err := hosts[near].Open(t.Context(), id)
		require.NoError(t, err)
		defer owner.Close()
		for b := range int64(2) {
			require.NoError(t, owner.Write(t.Context(), numbered(b, 1, size), b*size, true))
		}
		time.Sleep(10 * time.Millisecond)
		split()
		inVain(t, func(ctx context.Context) error { return owner.Write(ctx, numbered(0, 2, size), 0, true) })

		read := func(d host.Device, b int64) (write uint64, err error) {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			p := make([]byte, size)
			err = d.Read(ctx, p, b*size, &nbd.Holes{})
			return binary.BigEndian.Uint64(p[8:]), err
		}
		for _, name := range []string{near, near[:1] + "1", far} {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			d, err := hosts[name].Open(ctx, id)
			require.NoError(t, err, name)
			defer d.Close()
			write, err := read(d, 1)
			require.NoError(t, err, name)
			require.EqualValues(t, 1, write, name)
			write, err = read(d, 0)
			if name != far {
				require.Error(t, err, "%s has returned write %d", name, write)
				continue
			}
			require.NoError(t, err)
			require.EqualValues(t, 1, write)
		}
		c.Net.SetFaults(nil)
	})
}
