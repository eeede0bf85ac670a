package journal

import (
	"log/slog"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/diskfs/memfs"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/journal/holder"
	"github.com/cairn-storage/cairn/store"
)

// None of these failures leaves a mark on the disk, and the host does not reboot.
func TestFailedSyncOutlivesTheProcess(t *testing.T) {
	for _, cause := range []syscall.Errno{syscall.ENOSPC, syscall.ENOMEM, syscall.EIO} {
		t.Run(cause.Error(), func(t *testing.T) {
			var failing atomic.Bool
			files, dir := memfs.New(), vfs.NewMem()
			files.Before = func(op string) error {
				if failing.Load() && strings.Contains(op, "sync") {
					return cause
				}
				return nil
			}
			volume := disk.NewVolume(files, vfs.NewMem(), "disk")
			require.NoError(t, volume.Format(disk.Identity{UUID: [16]byte{1}}))
			process := func(run func(*holder.Holder)) {
				d, err := volume.Open(disk.Options{})
				require.NoError(t, err)
				s := NewServer(fabrics(t, 1, false)[0], dir, "journals", slog.New(slog.DiscardHandler))
				require.NoError(t, s.Add(d))
				run(s.members[0].Holder)
				require.NoError(t, s.Close(false))
				require.NoError(t, d.Abandon())
			}
			log := store.Log{NS: 5, Num: 5}
			write := func(h *holder.Holder, number uint32) {
				for lsn := range uint64(2) { // the first append is synced, the second is not
					records := holder.Encode([]store.Record{{LSN: lsn + 1}})
					require.NoError(t, h.Append(bg, store.Segment{Log: log, Number: number, Start: 1}, 1, records))
				}
			}
			whole := func(h *holder.Holder) (segments []bool) {
				held, err := h.Fence(bg, log, 1)
				require.NoError(t, err)
				for _, s := range held {
					segments = append(segments, s.Whole)
				}
				return segments
			}

			process(func(h *holder.Holder) {
				write(h, 1)
				failing.Store(true)
				require.Error(t, h.Sync(bg))
				failing.Store(false)
			})
			process(func(h *holder.Holder) {
				require.Equal(t, []bool{false}, whole(h))
				write(h, 2)
			})
			process(func(h *holder.Holder) {
				require.Equal(t, []bool{false, true}, whole(h), "a kill alone loses nothing")
			})
		})
	}
}
