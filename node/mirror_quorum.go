package node

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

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
func (n *Node) checkEnoughDisks(disks []mirror.Disk) error {
	if n.id.NewDir {
		return nil
	}
	missing := n.awaitedPaths(disks)
	disks = n.layout.Load().undrained(disks)
	alone := len(n.id.Seeds) == 0 && !n.layout.Load().HasPeers
	notesProgress := version.Active(n.id.ClusterVersion) >= version.V4
	switch {
	case len(disks) == 0 && len(missing) == 1 && alone && notesProgress:
	case len(disks) == 0 && len(missing) > 1:
	case len(disks) == 1 && len(missing) > 1 && hasPointer(disks[0]):
	default:
		return nil
	}
	return conflict("open metadata",
		fmt.Errorf("no disk of this node can be read at %s, so %s may be out of date, and new writes could be lost", strings.Join(missing, ", "), n.cfg.Dir),
		lostDisksHint)
}

// invalidateMirror revokes the mirror of a sole voter.
func (n *Node) invalidateMirror(disks []mirror.Disk) error {
	if !n.soleVoter() {
		return mirror.Invalidate(disks)
	}
	total := len(n.layout.Load().undrained(disks)) + len(n.awaitedPaths(disks))
	return mirror.InvalidateAmong(mirror.MarkDrained(disks, n.layout.Load().unread()), total)
}

// awaitedPaths returns the paths of the missing disks that count.
func (n *Node) awaitedPaths(present []mirror.Disk) []string {
	return n.layout.Load().awaited(mayReturn(n.cfg, missingPaths(n.Disks(), present)), present)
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
	if id.Layout == nil && len(missing) > 1 {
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
