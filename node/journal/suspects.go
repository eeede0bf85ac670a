package journal

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/node/data/disk"
)

// suspects are the journals that failed a write or a sync, and have not recorded the consequences.
//
// After a failed sync the kernel may drop the pages, so a journal can lack acknowledged records
// although the host has not rebooted. A process that did not know would vouch for its segments,
// and a takeover could miss those records without notice.
//
// The disk may be unable to store that fact, so each journal has an empty file in the node's
// directory. A failure renames it, which needs neither space nor a descriptor. Nothing is synced:
// after a reboot every journal gets the same distrust.
type suspects struct {
	fs  vfs.FS
	dir string
	log *slog.Logger

	known sync.Map // by the disk's UUID, in case the file cannot be renamed
}

func (s *suspects) paths(uuid [16]byte) (sound, suspect string) {
	base := s.fs.PathJoin(s.dir, fmt.Sprintf("%x", uuid))
	return base + ".ok", base + ".suspect"
}

// has reports whether a journal is suspect. It is, if its file cannot be checked.
func (s *suspects) has(uuid [16]byte) bool {
	_, suspect := s.paths(uuid)
	_, known := s.known.Load(uuid)
	_, err := s.fs.Stat(suspect)
	return known || !errors.Is(err, fs.ErrNotExist)
}

func (s *suspects) add(uuid [16]byte) {
	s.known.Store(uuid, true)
	sound, suspect := s.paths(uuid)
	if err := s.move(sound, suspect); err != nil {
		s.log.Error("cannot record that a journal has failed; reboot the host before you restart the node", "file", suspect, "err", err)
	}
}

func (s *suspects) remove(uuid [16]byte) {
	s.known.Delete(uuid)
	sound, suspect := s.paths(uuid)
	if err := s.move(suspect, sound); err != nil {
		s.log.Warn("cannot record the state of a journal", "file", sound, "err", err)
	}
}

// move renames a file, or creates the new one if neither exists.
func (s *suspects) move(from, to string) error {
	err := s.fs.Rename(from, to)
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, err := s.fs.Stat(to); err == nil {
		return nil
	}
	if err := s.fs.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	f, err := s.fs.Create(to, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	return f.Close()
}

// watchedDisk makes its journal a suspect when that fails.
type watchedDisk struct {
	*disk.Disk
	suspects *suspects
}

func (d watchedDisk) Fail(cause error) error {
	err := d.Disk.Fail(cause) // first, so that no later sync succeeds
	d.suspects.add(d.Identity().UUID)
	return err
}
