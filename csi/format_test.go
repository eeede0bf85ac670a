package csi

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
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

func TestTheCommandThatReplaysAlsoUnmounts(t *testing.T) {
	tools := t.TempDir()
	log := filepath.Join(tools, "log")
	syscall.ForkLock.RLock() // a child that inherited a file open for writing would make it busy
	for _, name := range []string{"mount", "umount"} {
		assert.NoError(t, os.WriteFile(filepath.Join(tools, name), []byte("#!/bin/sh\necho "+name+` "$@" >>"$LOG"; exit $CODE`), 0o700))
	}
	syscall.ForkLock.RUnlock()
	replay := func(code string) error {
		env := []string{"PATH=" + tools, "LOG=" + log, "CODE=" + code}
		return (&turn{host: &host{}}).mountAndUnmount(t.Context(), env, "ro", "device", "dir")
	}
	require.Error(t, replay("32"))
	require.NoError(t, replay("0"))
	calls, err := os.ReadFile(log)
	require.NoError(t, err)
	const mount = "mount -t ext4 -o ro device dir\n"
	require.Equal(t, mount+mount+"umount dir\n", string(calls))
}
