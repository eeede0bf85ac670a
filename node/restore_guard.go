package node

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/store"
)

// eraFile, on a data disk, has the era of the last restore or recovery in decimal. It outlives the
// node's directory, as the numbers do that were used in that era.
const eraFile = "era"

func notRestorable(what, why, hint string) error {
	return &store.Error{Op: "restore", Kind: store.KindConflict, Resource: what, Err: errors.New(why), Hint: hint}
}

// checkRestorable refuses to make id of a node that has metadata, is another one, or has
// been in id's era. It returns the disks that the cluster has adopted.
func checkRestorable(fs vfs.FS, cfg *config.Config, id *Identity) (disks []string, err error) {
	old, err := LoadIdentity(cfg.Dir)
	switch {
	case store.Is(err, store.KindNotFound):
		old = &Identity{}
	case err != nil:
		return nil, err
	case !bytes.Equal(old.Cluster, id.Cluster) || old.Name != id.Name:
		return nil, notRestorable(cfg.Dir, fmt.Sprintf("it is node %s of cluster %x", old.Name, old.Cluster), "check the configuration and the backup")
	}
	files, err := metaFiles(fs, cfg)
	if err != nil {
		return nil, err
	}
	if len(files) > 0 && !old.Restoring {
		return nil, notRestorable(metaDir(cfg), "the node has metadata",
			"to roll the whole cluster back to the backup, stop all nodes and move this directory away on each")
	}
	disks, seen, err := survivingDisks(cfg, id)
	if err != nil {
		return nil, err
	}
	seen = max(seen, old.Era)
	if repeated := old.Restoring && old.Era == id.Era; seen > id.Era || seen == id.Era && !repeated {
		return nil, notRestorable(cfg.Name, fmt.Sprintf("it was restored before, or recovered with loss, in restore generation %d", seen),
			fmt.Sprintf("if the other nodes are running, start or join this one and it copies their metadata; otherwise restore all nodes with --generation %d", int(seen)+1))
	}
	return disks, nil
}

// survivingDisks returns the disks that are the cluster's, and the last era they were in.
func survivingDisks(cfg *config.Config, id *Identity) (disks []string, seen store.Era, err error) {
	for _, d := range cfg.Disks {
		who, err := disk.Identify(d.Path)
		switch {
		case err != nil && !store.Is(err, store.KindNotFound):
			return nil, 0, fmt.Errorf("%s: %w; if the disk has failed, remove it from the configuration", d.Path, err)
		case who.Disk == 0:
			continue
		case !bytes.Equal(who.Cluster[:], id.Cluster):
			return nil, 0, notRestorable(d.Path, fmt.Sprintf("the disk belongs to cluster %x", who.Cluster), "use a backup of that cluster")
		}
		var era store.Era
		text, err := os.ReadFile(filepath.Join(d.Path, eraFile))
		if err == nil {
			_, err = fmt.Sscan(string(text), &era)
		}
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, 0, fmt.Errorf("read the restore generation of %s: %w", d.Path, err)
		}
		disks, seen = append(disks, d.Path), max(seen, era)
	}
	return disks, seen, nil
}

// metaFiles lists the metadata's directory, which may be a mount point.
func metaFiles(fs vfs.FS, cfg *config.Config) ([]string, error) {
	files, err := fs.List(metaDir(cfg))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return slices.DeleteFunc(files, func(f string) bool { return f == "lost+found" }), err
}

// beginRestore marks the node and its disks, and removes what an earlier try has left.
func beginRestore(fs vfs.FS, cfg *config.Config, id *Identity, disks []string) error {
	if err := durable.MkdirAll(vfs.Default, cfg.Dir, 0o700); err != nil {
		return err
	}
	if err := id.write(filepath.Join(cfg.Dir, identityFile)); err != nil {
		return err
	}
	for _, d := range disks {
		if err := durable.WriteFile(filepath.Join(d, eraFile), fmt.Appendln(nil, id.Era), 0o600); err != nil {
			return err
		}
	}
	return removeMetaFiles(fs, cfg)
}

func removeMetaFiles(fs vfs.FS, cfg *config.Config) error {
	files, err := metaFiles(fs, cfg)
	for _, f := range files {
		err = errors.Join(err, fs.RemoveAll(filepath.Join(metaDir(cfg), f)))
	}
	return err
}
