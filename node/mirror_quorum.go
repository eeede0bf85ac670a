package node

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/store"
)

// A revocation reaches two disks or the mirror itself, and a restore reads all disks but one. So a
// restore sees every revocation. Drained disks count for neither. With
// format_empty_disks the operator has said that the disk of an empty path will not return.

const lostDisksHint = "mount the disks, and check that the node's user can read them; " +
	"if they were drained, remove their paths from the node's configuration; " +
	"if they are lost for good, mount empty ones in their place and start once with --format-empty-disks"

// checkEnoughDisks refuses the start of a sole voter whose disks can neither show that the directory
// is current nor revoke its mirror.
func (m *metaMirror) checkEnoughDisks(disks []mirror.Disk) error {
	if m.id.NewDir {
		return nil
	}
	missing := m.awaitedPaths(disks)
	disks = m.layout.Load().undrained(disks)
	alone := len(m.id.Seeds) == 0 && !m.layout.Load().HasPeers
	notesProgress := version.Active(m.id.ClusterVersion) >= version.V4
	switch {
	case len(disks) == 0 && len(missing) == 1 && alone && notesProgress:
	case len(disks) == 0 && len(missing) > 1:
	case len(disks) == 1 && len(missing) > 1 && hasPointer(disks[0]):
	default:
		return nil
	}
	return conflict("open metadata",
		fmt.Errorf("no disk of this node can be read at %s, so %s may be out of date, and new writes could be lost", strings.Join(missing, ", "), m.cfg.Dir),
		lostDisksHint)
}

// invalidate revokes the mirror of a sole voter.
func (m *metaMirror) invalidate(disks []mirror.Disk) error {
	if !m.soleVoter() {
		return mirror.Invalidate(disks)
	}
	total := len(m.layout.Load().undrained(disks)) + len(m.awaitedPaths(disks))
	return mirror.InvalidateAmong(mirror.MarkDrained(disks, m.layout.Load().unread()), total)
}

// awaitedPaths returns the paths of the missing disks that count.
func (m *metaMirror) awaitedPaths(present []mirror.Disk) []string {
	return m.layout.Load().awaited(mayReturn(m.cfg, missingPaths(m.disks.configured(), present)), present)
}

// mayReturn leaves out the paths that are about to be formatted.
func mayReturn(cfg *config.Config, missing []string) []string {
	if !cfg.FormatEmptyDisks {
		return missing
	}
	return slices.DeleteFunc(missing, func(path string) bool {
		_, err := identifyAt(path)
		return store.Is(err, store.KindNotFound)
	})
}

func exceptPaths(paths, except []string) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return slices.Contains(except, path) })
}

// confirmMirror looks for the mirror again with the disks that only its identity lists, and fails
// if the missing disks may have revoked it.
func confirmMirror(cfg *config.Config, id *Identity) (*mirror.Found, error) {
	all := slices.Clone(cfg.Disks)
	for _, d := range id.AddedDisks {
		if !slices.ContainsFunc(all, d.SamePath) {
			all = append(all, d)
		}
	}
	if err := checkDisksUnused(all); err != nil {
		return nil, err
	}
	disks, err := disksOf(all, id.Cluster)
	if err != nil {
		return nil, err
	}
	readable := slices.DeleteFunc(slices.Clone(disks), func(d mirror.Disk) bool { return !hasPointer(d) })
	missing := mayReturn(cfg, missingPaths(all, readable))
	found, err := mirror.Find(disks)
	if found == nil {
		return nil, err
	}
	layout := cmp.Or(id.Layout, &diskLayout{})
	if id.Layout == nil && len(missing) > 0 {
		layout, err = readMirroredLayout(cfg, found, id)
		if err != nil {
			return nil, conflict("read the metadata mirror", err, lostDisksHint)
		}
	}
	awaited := layout.awaited(missing, readable)
	oneSufficed := len(layout.Drained) > 0 && len(layout.Staying) <= 2 // for a revocation
	if len(awaited) > 1 || len(awaited) == 1 && oneSufficed {
		return nil, conflict("read the metadata mirror",
			fmt.Errorf("it may be out of date, and %s cannot be read to check that", strings.Join(awaited, ", ")), lostDisksHint)
	}
	return found, nil
}

func hasPointer(d mirror.Disk) bool {
	found, _ := look(d.Path) // one that cannot be read has none
	return found.pointer
}

func missingPaths(configured []config.Disk, present []mirror.Disk) (paths []string) {
	for _, c := range configured {
		if !slices.ContainsFunc(present, func(d mirror.Disk) bool { return d.Path == c.Path }) {
			paths = append(paths, c.Path)
		}
	}
	return paths
}

// RestoreFromMirror fills the directory of a node that has lost it from the mirror on its data
// disks. It reports whether there was one. The caller holds a [Reservation].
func RestoreFromMirror(cfg *config.Config) (restored bool, err error) {
	if _, err := LoadIdentity(cfg.Dir); !store.Is(err, store.KindNotFound) {
		return false, nil
	}
	disks, err := disksOf(cfg.Disks, nil)
	if err != nil {
		return false, err
	}
	found, err := mirror.Find(disks)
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
	found, err = confirmMirror(cfg, id)
	if found == nil {
		return false, err
	}
	id, err = parseIdentity(found.Identity, "the metadata mirror")
	if err != nil {
		return false, err
	}
	// The record of an old copy would take the disks for newer than the mirror.
	if err := os.RemoveAll(filepath.Join(cfg.Dir, mirrorRecordFile)); err != nil {
		return false, err
	}
	if err := durable.MkdirAll(vfs.Default, cfg.Dir, 0o700); err != nil {
		return false, err
	}
	id.MirrorRestores, err = found.Restore(cfg.Dir, mirroredNames)
	if err != nil {
		return false, fmt.Errorf("restore %s from the metadata mirror: %w", cfg.Dir, err)
	}
	id.MetaMounted = false
	return true, id.Save(cfg.Dir)
}
