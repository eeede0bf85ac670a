package cli

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/backup"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

func newFSCloneCommand(g *global) *cobra.Command {
	w := &treeWork{global: g}
	c := &cobra.Command{
		Use: "clone NAME[@SNAPSHOT]:/SRC /DST", Short: "Clone a file or directory tree without copying its data",
		Long: `Clone a file or directory tree within a shared filesystem, from its current state or
from a snapshot. Owners, modes, times and extended attributes are preserved. The
clone shares its data with the source until either is modified.

/DST must not exist. It appears when the clone is complete.`,
		Example: "  cairn fs clone home:/images/base.img /images/vm1.img\n  cairn fs clone home@before-upgrade:/alice /alice.old", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			source, src, ok := strings.Cut(args[0], ":/")
			if !ok || !strings.HasPrefix(args[1], "/") {
				return usagef("write NAME:/SRC /DST, where both are absolute paths in the same filesystem")
			}
			name, snapshot, _ := strings.Cut(source, "@")
			return w.clone(c.Context(), name, snapshot, "/"+src, args[1])
		},
	}
	w.add(c)
	return c
}

func (w *treeWork) clone(ctx context.Context, name, snapshot, src, dst string) error {
	f, err := w.getFilesystem(ctx, name)
	if err == nil {
		err = w.connect(ctx)
	}
	if err != nil {
		return err
	}
	err = w.session(ctx, f, func(fs *mount.FS) error {
		return w.atSnapshot(ctx, f, snapshot, "clone", func(s *client.FilesystemSnapshot) error {
			defer w.follow("clone")()
			return backup.Clone(ctx, fs, s.Name, src, dst, &w.progress)
		})
	})
	if err != nil {
		return err
	}
	bytes, inodes := w.progress.Bytes.Load(), w.progress.Inodes.Load()
	return w.resultf(map[string]uint64{"bytes": bytes, "inodes": inodes}, "cloned %s to %s: %s", plain(src), plain(dst), treeSize(bytes, inodes))
}
