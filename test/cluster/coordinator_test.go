package cluster

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	files "github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/store"
)

func TestLocksOfACrashedNodeEndAtOnce(t *testing.T) {
	inVirtualTime(t, testLocksOfACrashedNodeEndAtOnce)
}

func testLocksOfACrashedNodeEndAtOnce(t *testing.T) {
	var armed atomic.Bool
	committed, resume := make(chan struct{}), make(chan struct{})
	defer close(resume)
	c := testcluster.Start(t, testcluster.Options{
		Zones: 3, Nodes: 1,
		Machines: func() []store.Machine { return []store.Machine{fsm.New()} },
		Equip: func(name string, o *node.Options) {
			o.Killpoint = func(point string) {
				if name == "a1" && point == "intent/committed" && armed.Swap(false) {
					committed <- struct{}{}
					<-resume
				}
			}
		},
	})
	ctx := t.Context()
	fs := makeSplitFilesystem(t, c.Node("b1"))
	time.Sleep(5 * time.Second) // for the group to apply the splits
	from, to := fs.dirs[1], fs.dirs[2]
	waiter := files.NewClient(c.Node("b1").Store(), fs.ns)

	for _, fate := range []string{"slow", "restarted", "killed"} {
		_, err := waiter.Make(ctx, &files.Make{Caller: fs.who, Dir: from, Name: fate, Type: files.TypeFile})
		require.NoError(t, err)
		armed.Store(true)
		renamed := make(chan error, 1)
		coordinator := files.NewClient(c.Node("a1").Store(), fs.ns)
		go func() {
			_, err := coordinator.Rename(ctx, &files.Rename{Caller: fs.who, Dir: from, Name: fate, ToDir: to, ToName: fate})
			renamed <- err
		}()
		select {
		case <-committed:
		case err := <-renamed:
			t.Fatalf("%s: the rename needed no intent: %v", fate, err)
		}
		if fate != "slow" {
			c.Kill("a1")
		}
		if fate == "restarted" {
			c.Restart("a1")
		}
		time.Sleep(5 * time.Second) // for the elections

		began := time.Now()
		_, err = waiter.Lookup(ctx, &files.Caller{}, to, fate)
		require.NoError(t, err, fate)
		if fate == "slow" {
			require.GreaterOrEqual(t, time.Since(began), 3*time.Second, fate)
		} else {
			require.Less(t, time.Since(began), 500*time.Millisecond, fate)
		}
		resume <- struct{}{}
		require.NoError(t, <-renamed, fate)
	}
}

// decisionCounter is the machine of filesystems, with a query for the number of decisions in a range.
type decisionCounter struct{ *fsm.Machine }

const countDecisions = "count decisions"

func (m decisionCounter) Read(rd store.Reader, query []byte) ([]byte, error) {
	if string(query) != countDecisions {
		return m.Machine.Read(rd, query)
	}
	it, err := rd.Iter(files.ColDecisions, nil, nil)
	if err != nil {
		return nil, err
	}
	var n byte
	for it.Next() {
		n++
	}
	return []byte{n}, it.Close()
}

func TestNodeRemovesDecisionsWithoutASweep(t *testing.T) {
	inVirtualTime(t, testNodeRemovesDecisionsWithoutASweep)
}

func testNodeRemovesDecisionsWithoutASweep(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{
		Zones: 3, Nodes: 1,
		Machines: func() []store.Machine { return []store.Machine{decisionCounter{fsm.New()}} },
	})
	rows := c.Node("a1").Store()
	fs := makeSplitFilesystem(t, c.Node("a1"))
	time.Sleep(5 * time.Second) // for the group to apply the splits
	from, to := fs.dirs[1], fs.dirs[2]
	client := files.NewClient(rows, fs.ns)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err := client.Make(ctx, &files.Make{Caller: fs.who, Dir: from, Name: "file", Type: files.TypeFile})
	require.NoError(t, err)
	_, err = client.Rename(ctx, &files.Rename{Caller: fs.who, Dir: from, Name: "file", ToDir: to, ToName: "file"})
	require.NoError(t, err)
	cancel()

	time.Sleep(time.Second)
	count, err := rows.Ask(t.Context(), fs.ns, from.Key(), []byte(countDecisions))
	require.NoError(t, err)
	require.Equal(t, []byte{0}, count)
}
