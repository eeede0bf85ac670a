package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/node/raftgroup"
)

// A directory that was put back from a backup is older than its mirror, which then has the only copy
// of all later changes. The node does not start if it can see that. If the mirror turns up later, it
// is kept and reported.

// newerMark is a file in a mirror that was found to be newer than the directory.
const newerMark = "NEWER"

// mirroredMeta returns the copy of DIR/meta in a mirror.
func (n *Node) mirroredMeta(dir string) string {
	return filepath.Join(dir, filepath.Base(metaDir(n.cfg)))
}

// checkMirrorIsNotNewer refuses a directory that is older than the mirror that the pointers name.
// It returns the name of that mirror if it cannot be read.
func (n *Node) checkMirrorIsNotNewer(disks []mirror.Disk) (unread string, err error) {
	name, dir, err := mirror.Locate(disks)
	if err != nil || dir == "" {
		return name, err
	}
	length, err := raftgroup.LogLength(n.mirroredMeta(dir), n.id.Incarnation)
	if diskfs.Exhausted(err) {
		return "", err
	}
	if err != nil || length == 0 {
		return name, nil
	}
	old, err := raftgroup.CatchUpWithMirror(metaDir(n.cfg), n.mirroredMeta(dir))
	if err != nil || !old {
		return "", err
	}
	return "", conflict("open metadata", fmt.Errorf("%s is out of date: its metadata mirror has later changes", n.cfg.Dir),
		"start the node with the directory that it last ran from; if that is lost, mount all disks and move "+
			filepath.Join(n.cfg.Dir, identityFile)+" away to start from the metadata mirror")
}

// protectNewerMirrors keeps the mirrors from being deleted whose logs are longer than that of the
// directory was when it went on without them. It runs before the log is opened.
func (n *Node) protectNewerMirrors(unread string) error {
	incarnation := n.id.Incarnation
	atStart, err := raftgroup.LogLength(metaDir(n.cfg), incarnation)
	if diskfs.Exhausted(err) { // the host reports a damaged log
		return err
	}
	r, err := n.loadMirrorRecord()
	if err != nil {
		return err
	}
	if _, known := r.Unread[unread]; unread != "" && !known && r.Owner != "" && atStart > 0 {
		if r.Unread == nil {
			r.Unread = map[string]uint64{}
		}
		r.Unread[unread] = atStart
		if err := n.saveMirrorRecord(r); err != nil {
			return err
		}
	}
	n.mirror.Protect(func(dir string) (bool, error) {
		mark := filepath.Join(dir, newerMark)
		if _, err := os.Stat(mark); !errors.Is(err, os.ErrNotExist) {
			return err == nil, err
		}
		own, known := r.Unread[filepath.Base(dir)]
		if !known {
			own = atStart
		}
		length, err := raftgroup.LogLength(n.mirroredMeta(dir), incarnation)
		if err != nil || length <= own {
			return false, err
		}
		n.log.Error("a metadata mirror has changes that the node's directory lacks, and is kept; see `cairn status`", "mirror", dir)
		if n.ClusterVersion() < version.V4 {
			return true, nil
		}
		return true, writeDurably(mark, nil)
	})
	return nil
}
