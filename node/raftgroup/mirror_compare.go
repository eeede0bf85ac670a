package raftgroup

import (
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/node/raftlog"
)

// CatchUpWithMirror compares the directory of a host that is not open with its mirror, and reports
// whether it is an old copy. If it lacks only the last write of the log, it gets that write: a power
// loss leaves the same state as a copy that is one acknowledged write old.
func CatchUpWithMirror(hostDir, mirrorDir string) (old bool, err error) {
	old, err = marksAreAhead(hostDir, mirrorDir)
	if err != nil || old {
		return old, err
	}
	ownLog, mirroredLog := filepath.Join(hostDir, logDir), filepath.Join(mirrorDir, logDir)
	own, err := raftlog.ReadEnd(ownLog)
	if err != nil || own.Frame == 0 { // Open reports a log that is missing
		return false, err
	}
	mirrored, err := raftlog.ReadEnd(mirroredLog)
	if diskfs.Exhausted(err) {
		return false, err
	}
	if mirrored.Follows(own) {
		return false, mirrored.CopyFrame(mirroredLog, ownLog)
	}
	return mirrored.Frame > own.Frame, nil
}

// LogLength returns how many writes the log in a directory has had, if it is that of the
// incarnation, and otherwise 0. The log must not be open.
func LogLength(hostDir string, of Incarnation) (uint64, error) {
	dir := filepath.Join(hostDir, logDir)
	life, err := readLife(vfs.Default, dir)
	if err != nil || life != of {
		return 0, err
	}
	end, err := raftlog.ReadEnd(dir)
	return end.Frame, err
}
