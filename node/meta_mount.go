package node

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/store"
)

func (n *Node) metaFS() vfs.FS { return cmp.Or(n.mirror.hostFS(), vfs.Default) }

// metaMounted reports whether DIR/meta is on another filesystem than DIR.
func (n *Node) metaMounted() bool {
	var dir, meta syscall.Stat_t
	return n.opts.MetaFS == nil && syscall.Stat(n.cfg.Dir, &dir) == nil && syscall.Stat(metaDir(n.cfg), &meta) == nil && dir.Dev != meta.Dev
}

// rememberMount records whether DIR/meta is a mount point. A full disk does not stop the start.
func (n *Node) rememberMount(mounted bool) {
	if mounted == n.id.MetaMounted {
		return
	}
	if err := n.stored.amend(func(id *Identity) { id.MetaMounted = mounted }); err != nil {
		n.log.Warn("cannot record whether the metadata directory is a mount point", "err", err)
	}
}

// checkMetaMounted refuses to begin a new log on the empty mount point of the metadata's disk.
func (n *Node) checkMetaMounted() error {
	if !n.id.MetaMounted || n.metaMounted() || n.cfg.FormatEmptyDisks {
		return nil
	}
	if files, err := metaFiles(n.metaFS(), n.cfg); err != nil || len(files) > 0 {
		return err // it was moved onto the filesystem of DIR
	}
	return &store.Error{
		Op: "open metadata", Kind: store.KindPrecondition, Resource: metaDir(n.cfg),
		Err: errors.New("it was a separate filesystem and is no longer mounted"),
		Hint: "mount it, or mount an empty filesystem in its place; to run without a separate filesystem, remove meta_mounted from " +
			filepath.Join(n.cfg.Dir, identityFile),
	}
}

// discardMeta empties DIR/meta, which may be a mount point.
func (n *Node) discardMeta() error {
	fs := n.metaFS()
	if err := removeMetaFiles(fs, n.cfg); err != nil {
		return err
	}
	err := durable.SyncDir(fs, metaDir(n.cfg))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// resumeFormer goes back to the former incarnation if its log is there again. The present one
// has never registered, so no group relies on it. Without this, a majority of nodes that once
// started without their metadata mounted would be locked out of it.
func (n *Node) resumeFormer() error {
	former := raftgroup.Incarnation(n.id.Former)
	n.id.Incarnation = former
	n.id.Fresh = false
	n.id.Former = nil
	if err := n.tryHost(); err != nil {
		return err
	}
	n.log.Info("the node's metadata is back", "dir", metaDir(n.cfg))
	if err := n.stored.amend(func(id *Identity) { id.Incarnation, id.Fresh, id.Former = former, false, nil }); err != nil {
		return errors.Join(err, n.host.Close())
	}
	return nil
}

// succeed makes the identity that of a new incarnation.
func (id *Identity) succeed(inc raftgroup.Incarnation) {
	if len(id.Former) == 0 {
		id.Former = append(hexBytes(nil), id.Incarnation[:]...)
	}
	id.Incarnation = inc
	id.Fresh = true
	id.Founder = false
}
