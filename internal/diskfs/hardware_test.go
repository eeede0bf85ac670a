package diskfs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHardwareIsThatOfTheDrive(t *testing.T) {
	k := fakeKernel(t)
	for file, text := range map[string]string{"sda/device/vpd_pg80": "\x00\x80\x00\x2a  WD-123\xff\x00", "sdb/device/serial": "S4EW 9   \n"} {
		path := filepath.Join(k.sys, file)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	}
	for dev, want := range map[string]Hardware{
		"8:1": {"/dev/sda", "WD-123"}, "253:0": {"/dev/sda", "WD-123"}, "8:16": {"/dev/sdb", "S4EW 9"}, "9:0": {"/dev/md0", ""}, "0:52": {},
	} {
		drive, err := k.driveOf(dev)
		require.NoError(t, err)
		require.Equal(t, want, k.hardware(Location{Drive: drive}), dev)
	}
	require.Equal(t, Hardware{Device: "zfs:tank"}, k.hardware(Location{Pool: "zfs:tank", Drive: "zfs:tank"}))
}
