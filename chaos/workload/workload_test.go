package workload

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/history"
)

func TestDamagedBytesAreGarbled(t *testing.T) {
	for _, d := range []driver{&objects{}, &blocks{}, files{}} {
		good := content(d, 8)
		require.EqualValues(t, 8, identify(d, good))
		flipped, torn := slices.Clone(good), slices.Clone(good)
		flipped[len(good)-1] ^= 1
		copy(torn[512:], content(d, 16)[512:])
		for _, b := range [][]byte{nil, flipped, torn, good[:len(good)-1], append(good, 0)} {
			require.Equal(t, history.Garbled, identify(d, b))
		}
	}
}

// work runs the clients of files on local directories.
func work(t *testing.T, dirs ...string) *Workload {
	var mounts []*MountPoint
	for _, dir := range dirs {
		mounts = append(mounts, &MountPoint{Dir: dir})
	}
	w, err := Files(t.Context(), mounts, history.NewLog())
	requireThread(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	w.Run(ctx, 1)
	return w
}

func TestMountsThatDisagreeAreFoundOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := history.Check(work(t, t.TempDir(), t.TempDir()).log.Ops())
		require.Error(t, err)
	})
}

func TestReadBackFindsWhatIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		w := work(t, dir)
		verdict := func() error {
			time.Sleep(time.Second)
			checked, err := w.ReadBack(t.Context())
			if err == nil {
				require.Positive(t, checked)
				_, err = history.Check(w.log.Ops())
			}
			return err
		}
		require.NoError(t, verdict())
		once, err := filepath.Glob(filepath.Join(dir, "-*"))
		require.NoError(t, err)
		require.NoError(t, os.Remove(once[0]))
		require.ErrorContains(t, verdict(), "not linearizable")
		require.NoError(t, os.Mkdir(once[0], 0o700))
		require.ErrorContains(t, verdict(), "cannot be read back")
	})
}
