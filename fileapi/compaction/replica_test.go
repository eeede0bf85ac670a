package compaction

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/replica"
)

// The bound holds for a replicated filesystem and for its replica, once the snapshots of the
// replication have moved on.
func TestReplicas(t *testing.T) {
	for _, k := range []kind{plain, encrypted} {
		t.Run(string(k), func(t *testing.T) {
			simulate(t, k, func(t *testing.T, e *env) {
				n := e.file("f", 2*mib)
				to, err := e.files.Replicate(ctx, e.keys, e.fs, "copy")
				require.NoError(t, err)
				var running sync.WaitGroup
				running.Go(func() { replica.New(e.files, e.engine, e.keys).Run(t.Context()) })
				t.Cleanup(running.Wait)
				e.start()
				for range 4 {
					time.Sleep(replica.Every)
					e.overwrite(n, 64*kib, 8, 3)
				}
				e.truncate(n, mib)
				time.Sleep(4 * replica.Every)
				e.requireBound(2 * mib)
				e.check()

				e.Contents, err = e.files.Open(ctx, to, e.engine, e.keys)
				require.NoError(t, err)
				e.check()
			})
		})
	}
}
