package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/store"
)

// A node that is the root group's only voter mirrors its metadata to a data disk; see package
// mirror.

// mirroredNames are the entries of the node's directory that the Raft host writes.
var mirroredNames = []string{"meta", "meta.marks"}

// remirrorAfter is the pause after a failed attempt to mirror.
const remirrorAfter = time.Minute

// disksOf returns the configured disks that are mounted and formatted, and belong to the cluster.
// A nil cluster matches all.
func disksOf(configured []config.Disk, cluster []byte) (disks []mirror.Disk) {
	for _, d := range configured {
		id, err := disk.Identify(d.Path)
		if err == nil && (cluster == nil || bytes.Equal(id.Cluster[:], cluster)) {
			disks = append(disks, mirror.Disk{Path: d.Path, Drive: data.DriveOf(d.Path)})
		}
	}
	return disks
}

// openMirror runs before the metadata is opened, and leaves an existing mirror as it is: if the
// directory turns out to be damaged, the mirror is what remains.
func (n *Node) openMirror() error {
	if n.opts.Credentials == nil || n.opts.MetaFS != nil {
		return nil
	}
	switch restores := mirror.Restores(disksOf(n.Disks(), n.id.Cluster)); {
	case restores > n.id.MirrorRestores && n.id.NewDir: // it has joined anew
		n.id.MirrorRestores = restores
		if err := n.amend(func(id *Identity) { id.MirrorRestores = restores }); err != nil {
			return err
		}
	case restores > n.id.MirrorRestores:
		return conflict("open metadata", fmt.Errorf("%s is out of date: the node has since run from a copy of its metadata mirror", n.cfg.Dir),
			"move its contents away and start the node again; it then restores the mirror")
	}
	if len(n.id.Seeds) == 0 && len(n.cfg.Disks) > 1 {
		n.mirror = mirror.New(n.cfg.Dir, n.log)
		n.onClose(n.mirror.Close)
	}
	return nil
}

// renewMirror replaces or invalidates the mirror. It runs when the replicas have opened, and before
// any command can reach them.
func (n *Node) renewMirror() error {
	if n.opts.Credentials == nil || n.opts.MetaFS != nil {
		return nil
	}
	disks := disksOf(n.Disks(), n.id.Cluster)
	if n.mirror != nil && n.attachMirror(disks) {
		return nil
	}
	return mirror.Invalidate(disks)
}

// hostFS returns the file system of the Raft host; nil is the operating system's.
func (n *Node) hostFS() vfs.FS {
	if n.mirror != nil {
		return n.mirror
	}
	return n.opts.MetaFS
}

// attachMirror tries each suitable disk, and reports whether one has the mirror.
func (n *Node) attachMirror(disks []mirror.Disk) bool {
	n.amending.Lock()
	defer n.amending.Unlock()
	identity, err := os.ReadFile(filepath.Join(n.cfg.Dir, identityFile))
	if err != nil {
		return false
	}
	for _, d := range mirror.Choose(disks, data.DriveOf(metaDir(n.cfg))) {
		err := n.mirror.Attach(d, disks, mirror.Contents{Names: mirroredNames, Identity: identity, Restores: n.id.MirrorRestores})
		if err == nil {
			return true
		}
		n.log.Warn("cannot mirror the metadata", "err", err)
	}
	return false
}

// keepMirrored attaches a mirror when the disks allow one, and follows the disks.
func (n *Node) keepMirrored(ctx context.Context) {
	var known []mirror.Disk
	var next time.Time
	for ; ctx.Err() == nil; retry.Sleep(ctx, pathInterval) {
		disks := disksOf(n.Disks(), n.id.Cluster)
		changed := !slices.Equal(disks, known)
		known = disks
		at, _ := n.mirror.Disk()
		if at != "" && !slices.ContainsFunc(disks, func(d mirror.Disk) bool { return d.Path == at }) {
			n.mirror.Repoint(disks)
			n.mirror.Detach(errors.New("the disk is missing"))
			at = ""
		}
		switch {
		case at != "" && changed:
			n.mirror.Repoint(disks)
		case at == "" && (changed || time.Now().After(next)):
			if next = time.Now().Add(remirrorAfter); !n.attachMirror(disks) {
				if err := mirror.Invalidate(disks); err != nil { // a disk may have returned with an old pointer
					n.log.Error("cannot invalidate an old metadata mirror", "err", err)
				}
			}
		}
	}
}

// mirrorState returns whether the metadata is mirrored, and if not, what has failed.
func (n *Node) mirrorState() (mirrored bool, problem string) {
	if n.mirror == nil {
		return false, ""
	}
	at, err := n.mirror.Disk()
	if err != nil {
		problem = err.Error()
	}
	return at != "", problem
}

// RestoreFromMirror fills the directory of a node that has lost it from the mirror on its data
// disks. It reports whether there was one.
func RestoreFromMirror(cfg *config.Config) (restored bool, err error) {
	if _, err := LoadIdentity(cfg.Dir); !store.Is(err, store.KindNotFound) {
		return false, nil
	}
	found, err := mirror.Find(disksOf(cfg.Disks, nil))
	if found == nil {
		return false, err
	}
	id, err := parseIdentity(found.Identity, "the metadata mirror")
	if err != nil {
		return false, err
	}
	if cfg.Adopt(id.Name, id.Zone); id.Name != cfg.Name {
		return false, conflict("start", fmt.Errorf("the disks belong to node %s, not to %s", id.Name, cfg.Name), "use that name, or other disks")
	}
	if err := durable.MkdirAll(vfs.Default, cfg.Dir, 0o700); err != nil {
		return false, err
	}
	if id.MirrorRestores, err = found.Restore(cfg.Dir, mirroredNames); err != nil {
		return false, fmt.Errorf("restore %s from the metadata mirror: %w", cfg.Dir, err)
	}
	id.MetaMounted = false
	return true, id.Save(cfg.Dir)
}
