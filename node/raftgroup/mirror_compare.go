package raftgroup

import (
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/node/raftlog"
)

// MirrorLag is how far the directory of a host is behind its mirror.
type MirrorLag struct {
	Old bool // it is an old copy

	last     raftlog.End // of the mirror, if that is the only write that the directory lacks
	from, to string
}

// CompareWithMirror compares the directory of a host that is not open with a mirror, and changes
// neither. One that is damaged or of another incarnation shows no lag.
func CompareWithMirror(hostDir, mirrorDir string, of Incarnation) (MirrorLag, error) {
	mirrored, err := LogEnd(mirrorDir, of)
	if diskfs.Exhausted(err) {
		return MirrorLag{}, err
	}
	if err != nil || mirrored.Frame == 0 {
		return MirrorLag{}, nil
	}
	old, err := marksAreAhead(hostDir, mirrorDir)
	if err != nil || old {
		return MirrorLag{Old: old}, err
	}
	ownLog := filepath.Join(hostDir, logDir)
	own, err := raftlog.ReadEnd(ownLog)
	if err != nil || own.Frame == 0 { // Open reports a log that is missing
		return MirrorLag{}, err
	}
	if mirrored.Follows(own) {
		return MirrorLag{last: mirrored, from: filepath.Join(mirrorDir, logDir), to: ownLog}, nil
	}
	return MirrorLag{Old: mirrored.Frame > own.Frame}, nil
}

// CatchUp gives the directory the last write of the log, if it lacks only that: a power loss leaves
// the same state as a copy that is one acknowledged write old.
func (l MirrorLag) CatchUp() error {
	if l.last.Frame == 0 {
		return nil
	}
	return l.last.CopyFrame(l.from, l.to)
}

// LogEnd returns the end of the log in a directory, if it is that of the incarnation, and otherwise
// the zero value. The log must not be open.
func LogEnd(hostDir string, of Incarnation) (raftlog.End, error) {
	dir := filepath.Join(hostDir, logDir)
	life, err := readLife(vfs.Default, dir)
	if err != nil || life != of {
		return raftlog.End{}, err
	}
	return raftlog.ReadEnd(dir)
}

// LogLength returns the number of writes up to [LogEnd].
func LogLength(hostDir string, of Incarnation) (uint64, error) {
	end, err := LogEnd(hostDir, of)
	return end.Frame, err
}

// LogHas is [raftlog.End.In] for the directory of a host.
func LogHas(hostDir string, end raftlog.End) (bool, error) {
	return end.In(filepath.Join(hostDir, logDir))
}

// LogLength returns how many writes of the log are durable. It returns 0 once the disk is given up,
// because writes then only seem to succeed.
func (h *Host) LogLength() uint64 {
	length := h.rlog.Stats().Frame
	if h.dead() {
		return 0
	}
	return length
}
