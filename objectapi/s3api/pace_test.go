package s3api

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

func TestPace(t *testing.T) {
	fast := &pace{bytes: 64 << 10, reading: time.Millisecond}
	slow := &pace{bytes: 64 << 10, reading: time.Second}
	require.Equal(t, ownUpload, (&pace{}).blobSize(1<<30, ownUpload))
	require.Equal(t, frame.Max, fast.blobSize(1<<30, ownUpload))
	require.Equal(t, 320<<10, slow.blobSize(1<<30, ownUpload))
	require.Equal(t, 100_000, slow.blobSize(100_000, 100_000))
	require.Equal(t, 5<<20, leastBlob(5<<30, 0, false), "5 GiB must fit 1,024 blobs")
	require.Equal(t, ownUpload, leastBlob(5<<30, 0, true))
}

// TestPaceFitsMaxRefs cuts bodies of any size at any pace: never more blobs than
// a body may have.
func TestPaceFitsMaxRefs(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		left := rapid.Int64Range(1, maxBody).Draw(t, "size")
		blobs, bounded := 0, rapid.Bool().Draw(t, "bounded")
		for ; left > 0; blobs++ {
			p := &pace{bytes: 1 << 20, reading: time.Duration(rapid.Int64Range(1, int64(time.Minute)).Draw(t, "reading"))}
			n := p.blobSize(left, leastBlob(left, blobs, bounded))
			require.True(t, n > 0 && n <= frame.Max, n)
			left -= int64(n)
		}
		require.LessOrEqual(t, blobs, machine.MaxRefs)
	})
}
