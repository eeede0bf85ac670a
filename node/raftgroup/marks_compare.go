package raftgroup

import (
	"errors"
	"io/fs"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// marksAreAhead reports whether a mirror of a host's directory has later high-water marks than the
// directory, which is then an old copy. It changes neither.
func marksAreAhead(hostDir, mirrorDir string) (bool, error) {
	own, err := readMarks(hostDir)
	if err != nil {
		return false, err
	}
	mirrored, err := readMarks(mirrorDir)
	if err != nil {
		return false, nil // a mirror that cannot be read proves nothing, and is replaced
	}
	for id, slot := range own {
		// A power loss can leave one write in the mirror alone.
		if other := mirrored[id]; other != nil && other.seq > slot.seq+1 {
			return true, nil
		}
	}
	return false, nil
}

func readMarks(hostDir string) (map[GroupID]*markSlot, error) {
	f, err := vfs.Default.Open(marksPath(hostDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	m := &marks{f: f, slots: map[GroupID]*markSlot{}}
	return m.slots, m.load()
}
