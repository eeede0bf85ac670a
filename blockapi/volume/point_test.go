package volume

import (
	"encoding/binary"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

// A snapshot of a volume that is written to has the writes before some moment, and none
// behind it; so has a clone.
func TestSnapshotIsAMoment(t *testing.T) { bubble(t, testSnapshotIsAMoment) }

func testSnapshotIsAMoment(t *testing.T) {
	e := newEnv(t)
	v := e.open(e.create(1))
	const places = 5
	stop := make(chan struct{})
	var tasks sync.WaitGroup
	tasks.Go(func() { // counts up in one place after the other
		for i := uint32(1); ; i++ {
			for p := range int64(places) {
				select {
				case <-stop:
					return
				case <-time.After(time.Millisecond):
				}
				b := binary.BigEndian.AppendUint32(nil, i)
				if err := write(v, p*3*machine.ChunkSize/2+100, b, false); err != nil {
					t.Error(err)
					return
				}
			}
		}
	})
	check := func(r reader) {
		last := uint32(1<<32 - 1)
		first := uint32(0)
		for p := range int64(places) {
			n := binary.BigEndian.Uint32(e.read(r, p*3*machine.ChunkSize/2+100, 4))
			if p == 0 {
				first = n
			}
			require.LessOrEqual(t, n, last)
			require.LessOrEqual(t, first-n, uint32(1))
			last = n
		}
	}
	var ids []machine.SnapshotID
	for range 20 {
		time.Sleep(time.Second / 7)
		id, err := v.Snapshot(ctx, &machine.CreateSnapshot{})
		require.NoError(t, err)
		ids = append(ids, id)
	}
	b, err := v.Clone(within(3*time.Second), &machine.CreateVolume{})
	require.NoError(t, err)
	close(stop)
	tasks.Wait()
	require.NoError(t, v.flushTo(within(time.Minute), v.log.Last()))
	for _, id := range ids {
		s, err := OpenAt(ctx, e.config(), e.ns, machine.Target{Snapshot: id})
		require.NoError(t, err)
		require.Equal(t, v.Size(), s.Size())
		check(s)
		s.Close()
	}
	c := e.open(b)
	check(c)
	require.NoError(t, c.Close(ctx))
	require.NoError(t, v.Close(ctx))
}

// A snapshot is taken although nothing can be flushed, and is there when an owner dies
// before it is completed.
func TestSnapshotOutlivesItsOwner(t *testing.T) { bubble(t, testSnapshotOutlivesItsOwner) }

func testSnapshotOutlivesItsOwner(t *testing.T) {
	e := newEnv(t)
	b := e.create(1)
	v := e.open(b)
	e.store.SetFaults(func(call string) (before, after error) {
		if call == "put" {
			before = errTest
		}
		return before, nil
	})
	require.NoError(t, write(v, 0, fill(512, 1), false))
	id, err := v.Snapshot(ctx, &machine.CreateSnapshot{})
	require.NoError(t, err)
	require.NoError(t, write(v, 0, fill(512, 2), false))
	v.abandon()
	e.store.SetFaults(nil)
	v = e.open(b)
	require.NoError(t, write(v, 0, fill(512, 3), false))
	require.NoError(t, v.Close(within(time.Minute)))
	s, err := OpenAt(ctx, e.config(), e.ns, machine.Target{Snapshot: id})
	require.NoError(t, err)
	defer s.Close()
	require.Equal(t, fill(512, 1), e.read(s, 0, 512))
}
