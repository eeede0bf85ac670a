package node

import (
	"fmt"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/store"
)

// keepMirror rebuilds a lost directory from its mirror, which the restore is about to revoke and
// which alone has the changes since the backup. It returns where, or "" if there is nothing to keep.
func (r *restorer) keepMirror(disks []mirror.Disk) (string, error) {
	dir := filepath.Join(r.cfg.Dir, fmt.Sprint("before-restore-", r.Era))
	if _, err := LoadIdentity(dir); err == nil { // the restore is being repeated
		return dir, nil
	}
	if _, err := LoadIdentity(r.cfg.Dir); err == nil {
		return "", nil
	}
	found, err := mirror.Find(disks)
	if store.Is(err, store.KindPrecondition) { // it is incomplete
		return "", nil
	}
	if found == nil {
		return "", err
	}
	id, err := parseIdentity(found.Identity, "the metadata mirror")
	if err == nil {
		err = durable.MkdirAll(vfs.Default, dir, 0o700)
	}
	if err == nil {
		err = found.Copy(dir, mirroredNames)
	}
	if err != nil {
		return "", conflict("restore", fmt.Errorf("cannot keep the metadata mirror in %s: %w", dir, err),
			"to restore without it, remove that folder and move "+found.Dir()+" away")
	}
	id.MetaMounted = false
	return dir, id.Save(dir)
}
