package holder

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data/disk"
)

// killDir is the directory that a test's second process writes to.
const killDir = "CAIRN_TEST_JOURNAL"

const killLogs = 4

// openReal opens the journal of a disk in a directory.
func openReal(dir string) (*disk.Disk, *Holder, error) {
	d, err := disk.Open(dir, disk.Options{})
	if err != nil {
		return nil, nil, err
	}
	h, err := Open(d, Options{FileBytes: 1 << 20})
	return d, h, err
}

// A process that is killed has lost nothing that was acknowledged, though it never
// synced, and the next one knows.
func TestKilledProcessLosesNothing(t *testing.T) {
	if dir := os.Getenv(killDir); dir != "" {
		writeUntilKilled(dir)
		return
	}
	dir := filepath.Join(t.TempDir(), "disk")
	require.NoError(t, disk.Format(dir, disk.Identity{UUID: [16]byte{3}}))
	next := map[uint32]uint64{1: 1, 2: 1, 3: 1, 4: 1}
	for round := range 3 {
		cmd := exec.Command(os.Args[0], "-test.run=^TestKilledProcessLosesNothing$")
		cmd.Env = append(os.Environ(), killDir+"="+dir)
		out, err := cmd.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, cmd.Start())
		lines := bufio.NewScanner(out)
		for i := 0; i < 2000+500*round && lines.Scan(); i++ {
			var num uint32
			var lsn uint64
			_, err := fmt.Sscanf(lines.Text(), "%d %d", &num, &lsn)
			require.NoError(t, err, lines.Text())
			next[num] = lsn
		}
		require.NoError(t, cmd.Process.Kill())
		require.Error(t, cmd.Wait())

		d, h, err := openReal(dir)
		require.NoError(t, err)
		for num := uint32(1); num <= killLogs; num++ {
			held, err := h.Fence(bg, name(num), 1)
			require.NoError(t, err)
			require.Len(t, held, 1)
			require.True(t, held[0].Whole)
			require.GreaterOrEqual(t, held[0].Last+1, next[num])
			require.Len(t, readAll(t, h, name(num), 1, 1), int(held[0].Last))
		}
		require.NoError(t, h.Abandon())
		require.NoError(t, d.Abandon())
	}
}

// writeUntilKilled appends to several logs and prints the LSN that comes next for
// each append that returned.
func writeUntilKilled(dir string) {
	_, h, err := openReal(dir)
	if err != nil {
		fmt.Println(err)
		return
	}
	var wg sync.WaitGroup
	for num := uint32(1); num <= killLogs; num++ {
		wg.Go(func() {
			held, err := h.Fence(bg, name(num), 1)
			lsn := uint64(1)
			if len(held) > 0 {
				lsn = held[0].Last + 1
			}
			for ; err == nil; lsn++ {
				if err = h.Append(bg, segmentOf(num, 1, 1), 9, Encode(records(num, lsn, lsn+1))); err == nil {
					fmt.Println(num, lsn+1)
				}
			}
			fmt.Println(err)
		})
	}
	wg.Wait()
}
