package journal

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Many logs append to one holder at once. Their records go in few calls, an error
// is its own log's alone, and who gives up takes nobody along.
func TestAppendsShareCalls(t *testing.T) {
	network := fabric.NewNetwork()
	at, own := network.Join(2), network.Join(1)
	t.Cleanup(at.Close)
	t.Cleanup(own.Close)
	serveDisk(t, at, 2)
	c := newCell()
	c.add("a", 1)
	c.add("b", 2, 2)
	c.publish(t)
	client := NewClient(own, c.view, c.live)
	var mu sync.Mutex
	calls := 0
	network.SetFaults(func(_, _ placement.NodeID, m fabric.Method) fabric.Fault {
		mu.Lock()
		defer mu.Unlock()
		if m == rpc.JournalAppend.Number {
			calls++
		}
		return fabric.Fault{Delay: time.Millisecond}
	})

	const logs, each = 30, 20
	record := func(l, lsn int) store.Record {
		text := fmt.Sprintf("%d of %d", lsn, l)
		return store.Record{LSN: uint64(lsn), Body: []byte(text), CRC: store.RecordSum(nil, []byte(text))}
	}
	segment := func(l int) store.Segment {
		return store.Segment{Log: store.Log{NS: 1, Num: uint32(l)}, Number: 1, Start: 1}
	}
	_, err := client.Fence(bg, 2, segment(0).Log, 9)
	require.NoError(t, err)
	var wg sync.WaitGroup
	for l := range logs {
		wg.Go(func() {
			for lsn := 1; lsn <= each; {
				ctx, cancel := context.WithCancel(bg)
				if (l+lsn)%5 == 0 { // its outcome is unknown, then it is repeated
					time.AfterFunc(time.Duration(lsn)*100*time.Microsecond, cancel)
				}
				err := client.Append(ctx, 2, segment(l), 8, []store.Record{record(l, lsn)})
				cancelled := ctx.Err() != nil
				cancel()
				switch {
				case l == 0:
					if store.ReasonOf(err) != store.ReasonFenced && !cancelled {
						t.Errorf("the fenced log: %v", err)
					}
					lsn++
				case err == nil:
					lsn++
				case cancelled:
					if err := client.Append(bg, 2, segment(l), 8, []store.Record{record(l, lsn)}); err != nil {
						t.Errorf("again: %v", err)
					}
					lsn++
				default:
					t.Errorf("log %d: %v", l, err)
					return
				}
			}
		})
	}
	wg.Wait()
	network.SetFaults(nil)
	require.Less(t, calls, logs*each*2/3)
	for l := 1; l < logs; l++ {
		got, err := client.Read(bg, 2, segment(l).Log, 1, 1, 1<<20)
		require.NoError(t, err)
		require.Len(t, got.Records, each)
		for i, r := range got.Records {
			require.Equal(t, string(record(l, i+1).Body), string(r.Body))
		}
		got.Release()
	}
}

// An append that waits behind calls that hang ends with its context.
func TestWaitingAppendsGiveUp(t *testing.T) {
	network := fabric.NewNetwork()
	own, at := network.Join(1), network.Join(2)
	t.Cleanup(own.Close)
	t.Cleanup(at.Close)
	c := newCell()
	c.add("b", 2, 2)
	c.publish(t)
	client := NewClient(own, c.view, c.live)
	network.SetFaults(func(placement.NodeID, placement.NodeID, fabric.Method) fabric.Fault {
		return fabric.Fault{DropRequest: true}
	})
	slow, stop := context.WithCancel(bg)
	var wg sync.WaitGroup
	text := []byte("x")
	try := func(ctx context.Context, l uint32) error {
		s := store.Segment{Log: store.Log{NS: 1, Num: l}, Number: 1, Start: 1}
		return client.Append(ctx, 2, s, 1, []store.Record{{LSN: 2, Body: text, CRC: store.RecordSum(nil, text)}})
	}
	for l := range uint32(maxCalls) {
		wg.Go(func() { _ = try(slow, l+1) })
	}
	require.Eventually(t, func() bool {
		l := client.lane(2)
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.calls == maxCalls
	}, 10*time.Second, time.Millisecond)
	ctx, cancel := context.WithTimeout(bg, time.Millisecond)
	defer cancel()
	require.ErrorIs(t, try(ctx, 99), context.DeadlineExceeded)
	stop()
	wg.Wait()
}
