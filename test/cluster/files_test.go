package cluster

import (
	"bytes"
	"context"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	files "github.com/cairn-storage/cairn/fileapi/machine"
	filefsm "github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/store"
)

// TestFilesOutliveTheirLeaders has four sessions on one filesystem append to a file,
// race for new names, count in a file under a lock, and rename over a file that all
// read, while the leaders of its metadata die, are cut off and lose answers. No call
// may fail, and nothing may be lost or done twice.
func TestFilesOutliveTheirLeaders(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 3, Machines: func() []store.Machine { return []store.Machine{filefsm.New()} }})
	row, err := c.Node("a1").Store().CreateName(t.Context(), store.Name{Kind: store.NameFilesystem, Name: "fs", Owner: "o"})
	require.NoError(t, err)
	ns := store.MakeNS(store.KindFile, row.ID)
	f := &fileClients{t: t, stopped: make(chan struct{}), won: map[string]int{}}
	f.start(ns, outsiders(t, c, ns))
	for _, fault := range []func(*testing.T, *testcluster.Cluster, string){killed, lossy, cutOff, killed} {
		fault(t, c, leaderOf(c, ns))
		until := f.rounds.Load() + 40
		require.Eventually(t, func() bool { return f.rounds.Load() >= until }, time.Minute, 10*time.Millisecond)
	}
	close(f.stopped)
	f.running.Wait()
	f.check()
}

// outsiders returns two nodes that have no replica of a namespace's group, so that
// what happens to its leaders does not happen to them.
func outsiders(t *testing.T, c *testcluster.Cluster, ns store.NS) (stores []store.Store) {
	r, ok := c.Node("a1").Root().View().RangeOf(ns, nil)
	require.True(t, ok)
	for _, name := range c.Names() {
		member := false
		for _, g := range c.Node(name).Meta().Groups() {
			member = member || uint32(g.ID()) == r.Group
		}
		if !member {
			stores = append(stores, c.Node(name).Store())
		}
	}
	require.GreaterOrEqual(t, len(stores), 2)
	return stores[:2]
}

// fileClients are sessions of one filesystem, and what they did.
type fileClients struct {
	t       *testing.T
	running sync.WaitGroup
	stopped chan struct{}
	rounds  atomic.Int64

	client                   *files.Client // for looking afterwards
	root, race, log, counter files.Ino
	appended, counted        [4]int // by each session

	mu  sync.Mutex
	won map[string]int // how many sessions made a name
}

func (f *fileClients) start(ns store.NS, stores []store.Store) {
	ctx := f.t.Context()
	f.client = files.NewClient(stores[0], ns)
	root, err := f.client.Format(ctx, &files.Format{Mode: 0o777})
	require.NoError(f.t, err)
	f.root = root.Ino
	for i := range 4 {
		cl := files.NewClient(stores[i%len(stores)], ns)
		s, err := cl.OpenSession(ctx, &files.OpenSession{Host: fmt.Sprint(i), Lease: files.MaxLease})
		require.NoError(f.t, err)
		who := files.Caller{Session: s.Session}
		if i == 0 {
			f.log, f.counter = f.make(cl, who, "log", files.TypeFile), f.make(cl, who, "counter", files.TypeFile)
			f.race = f.make(cl, who, "race", files.TypeDir)
			f.make(cl, who, "current", files.TypeFile)
		}
		f.running.Go(func() {
			for n := 0; ; n++ {
				select {
				case <-f.stopped:
					return
				default:
				}
				if err := f.round(cl, who, i, n); err != nil {
					f.t.Errorf("client %d, round %d: %v", i, n, err)
					return
				}
				f.rounds.Add(1)
			}
		})
	}
}

func (f *fileClients) make(cl *files.Client, who files.Caller, name string, t files.Type) files.Ino {
	m, err := cl.Make(f.t.Context(), &files.Make{Caller: who, Dir: f.root, Name: name, Type: t, Mode: 0o777, Exclusive: true})
	require.NoError(f.t, err)
	return m.Ino
}

// round does one of everything. No context ends, so every outcome is known.
func (f *fileClients) round(cl *files.Client, who files.Caller, i, n int) error {
	ctx := context.Background()
	line := fmt.Appendf(nil, "%d:%d\n", i, n)
	if _, err := cl.Write(ctx, &files.Write{Caller: who, Ino: f.log, Append: true, Slices: []files.Slice{{Data: line}}}); err != nil {
		return err
	}
	f.appended[i]++

	name := strconv.Itoa(n)
	_, err := cl.Make(ctx, &files.Make{Caller: who, Dir: f.race, Name: name, Type: files.TypeFile, Exclusive: true})
	if err != nil && store.ReasonOf(err) != files.ReasonExists {
		return err
	}
	made := 0
	if err == nil {
		made = 1
	}
	f.mu.Lock()
	f.won[name] += made
	f.mu.Unlock()
	if err := f.count(ctx, cl, who, i); err != nil {
		return err
	}
	return f.replace(ctx, cl, who, fmt.Sprintf("new %d", i))
}

// count adds one to the counter, under a lock.
func (f *fileClients) count(ctx context.Context, cl *files.Client, who files.Caller, i int) error {
	x := &files.SetLock{Ino: f.counter, Wait: true, Lock: files.Lock{Session: who.Session, Kind: files.LockPOSIX, Write: true, End: files.LockEnd}}
	for {
		l, err := cl.SetLock(ctx, x)
		if err != nil {
			return err
		}
		if l.Granted {
			break
		}
		time.Sleep(time.Millisecond)
	}
	was, err := f.read(ctx, cl, f.counter)
	if err != nil {
		return err
	}
	now, _ := strconv.Atoi(string(was))
	text := fmt.Appendf(nil, "%08d", now+1)
	if _, err := cl.Write(ctx, &files.Write{Caller: who, Ino: f.counter, Slices: []files.Slice{{Data: text}}}); err != nil {
		return err
	}
	f.counted[i]++
	x.Unlock, x.Wait = true, false
	_, err = cl.SetLock(ctx, x)
	return err
}

// replace renames a new file over one that all look at, which is there at all times.
func (f *fileClients) replace(ctx context.Context, cl *files.Client, who files.Caller, name string) error {
	m, err := cl.Make(ctx, &files.Make{Caller: who, Dir: f.root, Name: name, Type: files.TypeFile, Mode: 0o666, Exclusive: true})
	if err != nil {
		return err
	}
	if _, err := cl.Write(ctx, &files.Write{Caller: who, Ino: m.Ino, Slices: []files.Slice{{Data: []byte(name)}}}); err != nil {
		return err
	}
	if _, err := cl.Rename(ctx, &files.Rename{Caller: who, Dir: f.root, Name: name, ToDir: f.root, ToName: "current"}); err != nil {
		return err
	}
	_, err = cl.Lookup(ctx, &who, f.root, "current")
	return err
}

func (f *fileClients) read(ctx context.Context, cl *files.Client, n files.Ino) ([]byte, error) {
	m, err := cl.Map(ctx, n, 0, 1<<40)
	if err != nil {
		return nil, err
	}
	out := make([]byte, m.Size)
	for _, k := range m.Chunks {
		for _, x := range k.Extents {
			copy(out[x.Off:], x.Data)
		}
	}
	return out, nil
}

func (f *fileClients) check() {
	ctx := f.t.Context()
	log, err := f.read(ctx, f.client, f.log)
	require.NoError(f.t, err)
	next := [4]int{}
	for line := range bytes.Lines(log) {
		i := int(line[0] - '0')
		require.Equal(f.t, fmt.Sprintf("%d:%d\n", i, next[i]), string(line))
		next[i]++
	}
	require.Equal(f.t, f.appended, next)
	for name, n := range f.won {
		require.Equal(f.t, 1, n, "sessions that made %s", name)
	}
	counter, err := f.read(ctx, f.client, f.counter)
	require.NoError(f.t, err)
	n, err := strconv.Atoi(string(counter))
	require.NoError(f.t, err)
	require.Equal(f.t, f.counted[0]+f.counted[1]+f.counted[2]+f.counted[3], n)
	f.t.Logf("%d rounds, %d lines", f.rounds.Load(), next[0]+next[1]+next[2]+next[3])
}
