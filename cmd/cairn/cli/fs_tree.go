package cli

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/backup"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/fileapi/mountd"
	"github.com/cairn-storage/cairn/store"
)

// treeWork is a command that reads or writes the files of a filesystem as a mount does, without a
// kernel.
type treeWork struct {
	*global
	profile  string
	api      *cluster
	key      keysource.Source
	progress backup.Progress
}

func (w *treeWork) add(c *cobra.Command) {
	c.Flags().StringVar(&w.profile, "cluster-profile", "", "AWS profile that opens the filesystem (default the key in the cluster's directory, then as for mount)")
}

// connect finds the cluster and an access key of it. Unlike with a mount, the cluster's directory
// comes before the environment, which may have the key of another S3 store.
func (w *treeWork) connect(ctx context.Context) (err error) {
	if w.api, err = w.client(); err != nil {
		return err
	}
	if w.profile == "" && w.api.dir != "" {
		w.key, err = keysource.ReadFile(filepath.Join(w.api.dir, keysource.FileName))
		if !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	w.key, _, err = keysource.Search{Profile: w.profile}.Find(ctx)
	return err
}

// session runs do in a session with a filesystem.
func (w *treeWork) session(ctx context.Context, f *client.Filesystem, do func(*mount.FS) error) error {
	ca, err := hex.DecodeString(f.Fingerprint)
	if err != nil {
		return err
	}
	t := &mountd.Target{Name: f.Name, Nodes: f.Addresses, CA: ca, Login: guard.Login{Region: f.Region, Key: w.key}}
	return t.Session(ctx, slog.New(slog.NewTextHandler(w.err, nil)), do)
}

// atSnapshot runs do with the snapshot of a name. Without a name it takes one, which is called after
// its purpose and deleted afterwards.
func (w *treeWork) atSnapshot(ctx context.Context, f *client.Filesystem, name, purpose string, do func(*client.FilesystemSnapshot) error) error {
	if name != "" {
		all, err := w.api.ListFilesystemSnapshots(ctx, f.ID)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all, func(s client.FilesystemSnapshot) bool { return s.Name == name })
		if i < 0 {
			return &store.Error{Op: "find snapshot", Kind: store.KindNotFound, Resource: f.Name + "@" + name, Hint: "see `cairn fs snapshots " + f.Name + "`"}
		}
		return do(&all[i])
	}
	name = purpose + time.Now().UTC().Format("-20060102T150405.000000Z")
	s, err := w.api.CreateFilesystemSnapshot(ctx, f.ID, client.CreateFilesystemSnapshotRequest{Name: name})
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), mountd.FarewellTime)
		defer cancel()
		if err := w.api.DeleteFilesystemSnapshot(ctx, f.ID, name); err != nil {
			fmt.Fprintf(w.err, "a temporary snapshot may remain: %v; `cairn fs delete %s@%s` deletes it\n", err, f.Name, name)
		}
	}()
	return do(s)
}

// follow tells how far the work is, until the result is called.
func (w *treeWork) follow(what string) (stop func()) {
	return showProgress(w.err, func() string { return what + ": " + treeSize(w.progress.Bytes.Load(), w.progress.Inodes.Load()) })
}

func treeSize(bytes, inodes uint64) string {
	return fmt.Sprintf("%s in %s", size(bytes), counted(inodes, "inode"))
}
