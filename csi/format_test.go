package csi

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyTheKernelReplaysAJournal(t *testing.T) {
	device := filepath.Join(t.TempDir(), "device")
	image := make([]byte, 1<<20)
	super := image[1024:]
	binary.LittleEndian.PutUint32(super[4:], 1024)
	binary.LittleEndian.PutUint16(super[0x38:], 0xef53)
	full := func() error { return syscall.ENOSPC }
	require.NoError(t, os.WriteFile(device, image, 0o600))
	require.NoError(t, replayJournal(device, full), "it is clean")

	super[0x60] = 4
	require.NoError(t, os.WriteFile(device, image, 0o600))
	require.ErrorIs(t, replayJournal(device, full), syscall.ENOSPC)
	_, err := new(node).prepare(t.Context(), &turn{host: &host{}}, "db", device, "ext4", false)
	require.NoError(t, err, "e2fsck would reject this image")
}
