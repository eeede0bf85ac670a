package cli

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/server"
	"github.com/cairn-storage/cairn/store"
)

// restoreOptions are the flags of `cairn restore`.
type restoreOptions struct {
	serverOptions
	backupFlags
	era uint8
}

func newRestoreCommand(g *global) *cobra.Command {
	o := restoreOptions{serverOptions: serverOptions{flags: map[string]string{}}}
	c := &cobra.Command{
		Use:   "restore BACKUP --key-file FILE",
		Short: "Restore a stopped node's identity and metadata from a backup",
		Long: `Roll a cluster that has lost its metadata back to a backup. Stop all mounts, volume
clients and nodes, run this command on every node with the same backup, and then
start the nodes. Data written since the backup is lost, and data deleted or
overwritten since then may be lost too. Read docs/operate/backup.md first.

A single node that has lost its metadata needs no restore: it catches up from the
other nodes.`,
		Example: "  cairn restore s3://backups/cairn/meta-20261225-040000-K3QZ7TWA --key-file cluster.key --config /etc/cairn/node.yaml",
		Args:    cobra.ExactArgs(1),
		RunE:    func(c *cobra.Command, args []string) error { return runRestore(c.Context(), g, &o, args[0]) },
	}
	o.bind(c)
	o.add(c)
	c.Flags().Uint8Var(&o.era, "generation", 0, "restore generation, the same on all nodes (default the backup's plus one)")
	c.AddCommand(newRestoreCheckCommand(g), newRestoreAcceptCommand(g))
	return c
}

func runRestore(ctx context.Context, g *global, o *restoreOptions, url string) error {
	cfg, err := o.load(g.err)
	if err != nil {
		return err
	}
	b, err := o.open(ctx, url)
	if err != nil {
		return err
	}
	reserved, err := reserve(cfg, true)
	if err != nil {
		return err
	}
	defer reserved.Release()
	lock, err := lockDir(cfg.Dir)
	if err != nil {
		return err
	}
	stop := followBackup(g.err, b)
	r, err := node.Restore(ctx, cfg, b, store.Era(o.era), node.Options{Machines: server.StateMachines()})
	stop()
	if err := errors.Join(err, lock.release()); err != nil {
		return err
	}
	text := fmt.Sprintf("restored %s in generation %d; %d of its %d disks are intact; start it when all nodes are restored",
		r.Node, r.Era, r.Disks, len(cfg.Disks))
	if r.MirrorAwaited {
		text += "\na missing disk may have a metadata mirror that is newer than the backup; if it returns, the node keeps that in " + r.KeptMirror
	} else if r.KeptMirror != "" {
		text += "\nthe disks had a metadata mirror, which may be newer than the backup; it is kept in " + r.KeptMirror +
			`; to use it, see "Giving up a restore" in docs/operate/backup.md`
	}
	return g.result(r, text)
}

// open reads the key and a backup's manifest.
func (f *backupFlags) open(ctx context.Context, url string) (*backup.Backup, error) {
	text, err := os.ReadFile(f.keyFile)
	if err != nil {
		return nil, usagef("--key-file must name a file with the cluster key: %w", err)
	}
	key, err := hex.DecodeString(strings.TrimSpace(string(text)))
	if err != nil || len(key) != len(pki.ClusterKey{}) {
		return nil, usagef("%s must contain 64 hex digits: copy them from cluster_key in a node.json", f.keyFile)
	}
	from, folder, err := f.locate(ctx, url)
	if err != nil {
		return nil, err
	}
	return backup.Open(ctx, from, folder, pki.ClusterKey(key))
}

// followBackup tells how far a backup was read: once to check it, then to restore it.
func followBackup(w io.Writer, b *backup.Backup) (stop func()) {
	return showProgress(w, func() string {
		read, all := b.Read.Load(), b.Rows()
		if read > all {
			return fmt.Sprintf("%d records checked, %d restored", all, read-all)
		}
		return fmt.Sprintf("%d of %d records checked", read, all)
	})
}

func newRestoreAcceptCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use:   "accept",
		Short: "Accept a restore and resume garbage collection",
		Long: `A restored cluster deletes no shards, so that you can still restore a newer backup.
Neither does one after "cairn recover" has lost metadata. This command resumes garbage
collection, which permanently deletes all data that the metadata does not reference.`,
		Example: "  cairn restore accept",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			return g.act("restore accepted; garbage collection has resumed", func(api *cluster) error { return api.AcceptRestore(c.Context()) })
		},
	}
}
