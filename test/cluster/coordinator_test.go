package cluster

import (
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
