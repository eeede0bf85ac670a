package offsite

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/restore"
	"github.com/cairn-storage/cairn/store"
)

func TestFullReadContinuesAfterARestart(t *testing.T) {
	const blobs = 260 // for two steps
	v := newVault(t)
	c := newCluster(t, oneNode, v.Location).start()
	c.createBucket("data")
	c.putMany("data", "", blobs, store.SmallBlob)
	time.Sleep(time.Second) // blobs of the point's second count as newer
	c.point()
	var early, late atomic.Int32 // reads in each half of the directories
	var restarted atomic.Bool
	v.set(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		switch _, name, _ := strings.Cut(r.URL.Path, "/blobs/"); {
		case !isBlob(r, http.MethodGet):
		case name < "8":
			early.Add(1)
		case late.Add(1) > 0 && !restarted.Load():
			<-r.Context().Done()
			return
		}
		next.ServeHTTP(w, r)
	})
	must(record.Update(t.Context(), c.cell.Store(), func(r *record.Record) error {
		r.Damage.Unmarked = true
		r.Verified = nil
		return nil
	}))(t)
	c.await("the second half", func(*client.OffsiteStatus) bool { return late.Load() > 0 })
	c.stop()
	done := early.Swap(0)
	restarted.Store(true)
	c.start()
	require.NotZero(t, done)
	require.Zero(t, early.Load())
	require.GreaterOrEqual(t, late.Load(), blobs-done)
	state := must(record.Of(c.cell.Live()[0].Root().View()))(t)
	require.False(t, state.Damage.Unmarked)
	require.Zero(t, state.FullRead)
}

func TestRepeatedVolumeRestoreLeavesNoSnapshot(t *testing.T) {
	ctx := t.Context()
	v := newVault(t)
	c := newCluster(t, oneNode, v.Location).start()
	must(c.admin.CreateVolume(ctx, client.CreateVolumeRequest{Name: "db", SizeGiB: 1}))(t)
	require.NoError(t, c.attach("db").Write(content(0, 200*kib), 0, true))
	p := c.point()
	var hung atomic.Bool
	v.set(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if isBlob(r, http.MethodGet) && hung.CompareAndSwap(false, true) {
			<-r.Context().Done()
			return
		}
		next.ServeHTTP(w, r)
	})
	go func() { _, _ = c.restoreOne(p, "volume", "db", "", "copy") }() // like one whose node has died
	c.await("the first restore to hang", func(*client.OffsiteStatus) bool { return hung.Load() })
	require.Len(t, must(c.admin.ListSnapshots(ctx, ""))(t), 1)
	must(c.restoreOne(p, "volume", "db", "", "copy"))(t)
	require.Empty(t, must(c.admin.ListSnapshots(ctx, ""))(t))
	require.Equal(t, c.volume("db"), c.volume("copy"))
}

// onMessage calls seen for each logged message that contains text.
type onMessage struct {
	slog.Handler
	text string
	seen func()
}

func (h onMessage) Handle(ctx context.Context, r slog.Record) error {
	if strings.Contains(r.Message, h.text) {
		h.seen()
	}
	return h.Handler.Handle(ctx, r)
}

func TestRestoreWarnsAtOnceIfThePointIsTooLarge(t *testing.T) {
	t.Parallel()
	c := newCluster(t, oneNode, inDir(t)).start()
	p := must((&restore.Order{Kit: c.kit()}).Find(t.Context()))(t)
	for _, size := range []int64{mib, 1 << 60} {
		p.BlobBytes = size
		require.NoError(t, p.Commit(t.Context()))
		var warned atomic.Bool
		back := toRestore(t, oneNode, c.kit(), newest)
		back.log = onMessage{back.log, "larger than this cluster", func() { warned.Store(true) }}
		back.start().stop()
		require.Equal(t, size > mib, warned.Load())
	}
}
