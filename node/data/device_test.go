package data

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDriveOf(t *testing.T) {
	sys := t.TempDir()
	device := func(dir, dev string, partition bool, slaves ...string) {
		dir = filepath.Join(sys, dir)
		require.NoError(t, os.MkdirAll(filepath.Join(dir, "slaves"), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "dev"), []byte(dev+"\n"), 0o600))
		require.NoError(t, os.Symlink(dir, filepath.Join(sys, dev)))
		if partition {
			require.NoError(t, os.WriteFile(filepath.Join(dir, "partition"), nil, 0o600))
		}
		for _, s := range slaves {
			require.NoError(t, os.Symlink(filepath.Join(sys, s), filepath.Join(dir, "slaves", filepath.Base(s))))
		}
	}
	device("sda", "8:0", false)
	device("sda/sda1", "8:1", true)
	device("sda/sda2", "8:2", true)
	device("sdb", "8:16", false)
	device("dm-0", "253:0", false, "sda/sda2")
	device("md0", "9:0", false, "sda/sda1", "sdb")
	for dev, want := range map[string]string{"8:0": "8:0", "8:1": "8:0", "253:0": "8:0", "8:16": "8:16", "9:0": "9:0", "0:42": "0:42"} {
		require.Equal(t, want, driveOf(sys, dev), dev)
	}
}
