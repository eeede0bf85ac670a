package host

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

func TestUnflushedBytesAreKnownUntilALaterFlush(t *testing.T) {
	var u unflushed
	u.changed(stripeBytes-1, 2)
	require.True(t, u.overlaps(0, 1))
	require.True(t, u.overlaps(stripeBytes, 1))
	require.False(t, u.overlaps(2*stripeBytes, stripeBytes))

	flush := u.begun.Add(1)
	u.changed(5*stripeBytes, 1) // during the flush
	raise(&u.done, flush)
	require.False(t, u.overlaps(0, 5*stripeBytes))
	require.True(t, u.overlaps(0, 1<<40))
}

// readWithoutQuorum has a client of p[1] read after the owner and the first two holders are lost.
func readWithoutQuorum(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) (_ Device, holders []uint32) {
	d, err := p[1].openFor(t.Context(), id, &Client{})
	require.NoError(t, err)
	require.NoError(t, d.Flush(t.Context()))
	time.Sleep(5 * time.Millisecond) // the replicas learn that all of them have the write
	holders = holdersOf(t, w, id)
	w.readOnly.Store(true)
	p[0].kill()
	w.lose(holders[0])
	w.lose(holders[1])
	requireNumber(t, d, 0, 1)
	return d, holders
}

// A client reads without a quorum, and sends nothing after the cluster is recovered.
func TestIdleReaderGetsAnOwnerAfterARecovery(t *testing.T) {
	for name, c := range map[string]struct {
		retired  int
		detaches bool
		released bool
		served   bool
	}{
		"one replica is left":       {retired: 2, served: true},
		"the row has changed":       {retired: 2, released: true, served: true},
		"no replica is left":        {retired: 3},
		"one is still down":         {retired: 1},
		"the others are still down": {retired: 0},
		"the client has detached":   {retired: 2, detaches: true},
	} {
		t.Run(name, func(t *testing.T) {
			withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
				d, holders := readWithoutQuorum(t, w, id, p)
				defer d.Close()
				before := rowOf(t, w, id)
				time.Sleep(10 * time.Second)

				if c.detaches {
					d.Close()
				}
				if c.released { // as after a failed opening
					release := &machine.Renew{Branch: id.Branch, Epoch: before.Epoch}
					require.NoError(t, machine.NewClient(w.store).Renew(t.Context(), id.Family, release))
				}
				for _, holder := range holders[:c.retired] {
					w.journals.Wipe(holder)
				}
				w.readOnly.Store(false)
				time.Sleep(time.Minute)
				if !c.served {
					require.Equal(t, before.Epoch, rowOf(t, w, id).Epoch)
					return
				}
				require.Equal(t, p[1].self, rowOf(t, w, id).Owner)
				require.NotContains(t, holdersOf(t, w, id), holders[0])
				w.journals.Kill(holders[2])
				requireNumber(t, d, 0, 1)
			})
		})
	}
}

// A read without an owner fences the journal, so reads wait once they have seen a claim succeed.
func TestReadsDoNotKeepAVolumeFromItsRecovery(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		d, holders := readWithoutQuorum(t, w, id, p)
		defer d.Close()
		written := make(chan error, 1)
		go func() { written <- stamp(t.Context(), d, 1000, 2) }()
		time.Sleep(10 * time.Second)
		w.journals.Wipe(holders[0])
		w.journals.Wipe(holders[1])
		w.readOnly.Store(false)
		for range 60 {
			requireNumber(t, d, 0, 1)
			time.Sleep(time.Second)
		}
		require.Len(t, written, 1, "the write still waits")
		require.NoError(t, <-written)
	})
}

// The owner's machine is off, so calls to it time out.
func TestReadsWithoutAQuorumDoNotSlowDown(t *testing.T) {
	for name, writes := range map[string]bool{"alone": false, "beside a blocked write": true} {
		t.Run(name, func(t *testing.T) {
			withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
				d, _ := readWithoutQuorum(t, w, id, p)
				defer d.Close()
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				if writes {
					go stamp(ctx, d, 1000, 2)
				}
				for range 120 {
					began := time.Now()
					requireNumber(t, d, 0, 1)
					require.Less(t, time.Since(began), 2*patience+time.Second)
					time.Sleep(time.Second)
				}
			})
		})
	}
}
