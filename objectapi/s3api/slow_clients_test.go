package s3api

import (
	"bytes"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/machine"
)

func leastMemory(c *Config) { c.Limits.UploadMemory, c.Limits.DownloadMemory = minMemory, minMemory }

// The stalled clients begin at full speed, so they get all the memory that they may have.
func TestStalledClientsHoldNobodyUp(t *testing.T) {
	e := newEnv(t, leastMemory)
	b, large := e.bucket("slow"), pattern(20<<20)
	e.put(b, "large", large)
	for i := range 24 {
		up := e.dial(e.head(put, fmt.Sprint("/slow/", i), 8<<20) + string(large[:512<<10]))
		defer up.Close()
		down := e.dial(e.head(get, "/slow/large", 0))
		defer down.Close()
	}
	require.Eventually(t, func() bool {
		return min(e.gateway.uploads.used.Load(), e.gateway.downloads.used.Load()) > minMemory/2
	}, time.Minute, 10*time.Millisecond)
	began := time.Now()
	e.put(b, "fast", large)
	require.True(t, bytes.Equal(large, e.get(b, "fast")))
	require.Less(t, time.Since(began), memoryWait)
	// The download's handler can return after its client has the last byte.
	require.Eventually(t, func() bool { return e.gateway.inFlight.Load() <= 48 }, 5*time.Second, time.Millisecond)
	require.Equal(t, int64(48), e.gateway.inFlight.Load(), "the stalled requests are still served")
}

func TestASlowDownloadGivesItsMemoryBack(t *testing.T) {
	for _, plain := range []bool{false, true} {
		e := newEnv(t, func(c *Config) { c.Plain = plain })
		want := pattern(23<<20 + 7)
		e.put(e.bucket("slow"), "k", want)
		b, err := e.gateway.buckets.Lookup(t.Context(), "slow")
		require.NoError(t, err)
		src, err := e.gateway.openSource(t.Context(), contents{b: b, ns: b.NS(), objects: e.gateway.objects}, "k", machine.Window{Off: 3, Len: int64(len(want)) - 3})
		require.NoError(t, err)
		d := src.fetch(t.Context())
		defer d.close()
		body, got := d.reader(), bytes.NewBuffer(want[:3:3])
		_, err = io.CopyN(got, body, 1<<20)
		require.NoError(t, err)
		require.Greater(t, e.gateway.downloads.used.Load(), int64(16<<20))

		d.sending += time.Minute
		_, err = io.CopyN(got, body, 1<<20)
		require.NoError(t, err)
		require.Zero(t, e.gateway.downloads.used.Load())
		_, err = io.Copy(got, body)
		require.NoError(t, err)
		require.True(t, bytes.Equal(want, got.Bytes()))
	}
}

func TestAnAccountLeavesMemoryForOthers(t *testing.T) {
	b := newBudget(64 << 20)
	for (&share{budget: b, account: "busy"}).borrow(ownUpload, 8<<20) > 0 {
	}
	require.InDelta(t, 48<<20, b.used.Load(), ownUpload*2)
	require.Equal(t, 8<<20, (&share{budget: b, account: "other"}).borrow(ownUpload, 8<<20))
}

func TestOwnBuffersCountInTheBudget(t *testing.T) {
	b := newBudget(64 << 20)
	b.own.Store(1000 * ownUpload)
	slow := &share{budget: b}
	slow.judge(ownUpload, 4*time.Second)
	require.Zero(t, slow.borrow(ownUpload, 8<<20))
	require.Equal(t, 8<<20, (&share{budget: b}).borrow(ownUpload, 8<<20), "half is left to fast clients")
	for (&share{budget: b}).borrow(ownUpload, 8<<20) > 0 {
	}
	require.InDelta(t, 24<<20, b.used.Load(), ownUpload*2)
}

func TestOnlySlowClientsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudget(minMemory)
		turn := func(took time.Duration) func() {
			s := &share{budget: b}
			s.judge(ownUpload, took)
			return s.turn(t.Context())
		}
		began := time.Now()
		for range cap(b.lane) {
			turn(time.Minute)()
			defer turn(time.Minute)()
		}
		turn(time.Millisecond)()
		require.Zero(t, time.Since(began))
		turn(time.Minute)()
		require.Equal(t, maxTurn, time.Since(began), "calls that hang give up their places")
	})
}
