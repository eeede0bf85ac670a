package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/store"
)

// A restore revokes the mirror, which may alone have the changes since the backup. So it first
// rebuilds the former directory from it. If a disk is missing for that, it leaves a bookmark, and
// the running node does the rest when the disk returns.

const (
	formerDirPrefix = "before-restore-"
	bookmarkFile    = "mirror-bookmark"
)

// keepMirror returns the folder of the former directory, or "" if there is nothing to keep.
func (r *restorer) keepMirror(disks []mirror.Disk, soleVoter bool) (dir string, awaited bool, err error) {
	dir = filepath.Join(r.cfg.Dir, fmt.Sprint(formerDirPrefix, r.Era))
	if _, err := LoadIdentity(dir); err == nil { // the restore is being repeated
		return dir, false, nil
	}
	bookmark := mirror.Bookmark(filepath.Join(dir, bookmarkFile))
	named, _, err := mirror.Locate(disks)
	if err != nil {
		return "", false, err
	}
	begun, err := bookmarksIn(r.cfg.Dir)
	allAway := soleVoter && len(disks) == 0 && len(r.cfg.Disks) > 1
	if err != nil || named == "" && !allAway && !slices.Contains(begun, bookmark) {
		return "", false, err
	}
	if err := durable.MkdirAll(vfs.Default, dir, 0o700); err != nil {
		return "", false, err
	}
	if err := bookmark.Update(disks); err != nil {
		return "", false, err
	}
	done, err := copyBookmarked(bookmark, disks, r.Era)
	return dir, !done, err
}

// copyBookmarked replaces a bookmark with the directory that its mirror has, if the disks have all
// of that and it is from before an era.
func copyBookmarked(bookmark mirror.Bookmark, disks []mirror.Disk, era store.Era) (done bool, err error) {
	found, err := bookmark.Find(disks)
	if store.Is(err, store.KindPrecondition) { // it is incomplete
		return false, nil
	}
	if found == nil {
		return false, err
	}
	dir := filepath.Dir(string(bookmark))
	id, err := parseIdentity(found.Identity, "the metadata mirror")
	if err == nil && id.Era >= era { // all disks were replaced, and this is the restored node's own
		return true, os.Remove(string(bookmark))
	}
	if err == nil {
		err = found.Copy(dir, mirroredNames)
	}
	if err != nil {
		return false, conflict("restore", fmt.Errorf("cannot keep the metadata mirror in %s: %w", dir, err),
			"to go on without it, remove that folder and move "+found.Dir()+" away")
	}
	id.MetaMounted = false
	if err := id.write(filepath.Join(dir, identityFile)); err != nil {
		return false, err
	}
	return true, os.Remove(string(bookmark))
}

// bookmarksIn returns those that restores have left in a node's directory.
func bookmarksIn(dir string) (bookmarks []mirror.Bookmark, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if !e.IsDir() || !strings.HasPrefix(e.Name(), formerDirPrefix) {
			continue
		}
		path := filepath.Join(dir, e.Name(), bookmarkFile)
		if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
			bookmarks = append(bookmarks, mirror.Bookmark(path))
		}
	}
	return bookmarks, err
}

// keepFormerMirrors runs before a disk gets a new pointer. A copy that fails is repeated at the
// next start, and its mirror is kept until then.
func (m *metaMirror) keepFormerMirrors() error {
	m.keepingFormer.Lock()
	defer m.keepingFormer.Unlock()
	bookmarks, err := bookmarksIn(m.cfg.Dir)
	if len(bookmarks) == 0 {
		return err
	}
	disks, err := disksOf(m.disks.configured(), m.id.Cluster)
	if err != nil {
		return err
	}
	for _, bookmark := range bookmarks {
		if err := bookmark.Update(disks); err != nil {
			return fmt.Errorf("update %s (remove it to go on without the mirror from before the restore): %w", bookmark, err)
		}
		// A copy that is slow or hangs goes on by itself.
		_, err := readDisk(string(bookmark), func() (bool, error) { return copyBookmarked(bookmark, disks, m.id.Era) })
		if err != nil {
			m.log.Warn("the metadata mirror from before the restore is not copied yet", "err", err)
		}
	}
	return nil
}

// isBookmarked reports whether the mirror in a folder may have yet to be copied.
func (m *metaMirror) isBookmarked(dir string) bool {
	bookmarks, err := bookmarksIn(m.cfg.Dir)
	return err != nil || slices.ContainsFunc(bookmarks, func(b mirror.Bookmark) bool { return b.MayName(dir) })
}
