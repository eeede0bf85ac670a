package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newFSCommand(g *global) *cobra.Command {
	c := group("fs", "Manage shared filesystems")
	c.Example = "  cairn fs create home && cairn fs show home"
	c.AddCommand(newFSCreateCommand(g), newFSShowCommand(g), newFSSessionsCommand(g), newFSDeleteCommand(g))
	c.AddCommand(newFSDuCommand(g), newFSLimitCommand(g), newFSUsersCommand(g))
	c.AddCommand(newFSSnapshotCommand(g), newFSSnapshotsCommand(g), newFSModifyCommand(g), newFSTrashCommand(g), newFSRestoreCommand(g))
	c.AddCommand(newFSExposeCommand(g), newFSBucketsCommand(g), newFSUnexposeCommand(g))
	c.AddCommand(newFSReplicateCommand(g), newFSExportCommand(g), newFSImportCommand(g), newFSExportsCommand(g))
	c.AddCommand(newFSCloneCommand(g), newFSNFSCommand(g))
	c.AddCommand(filesystemListing.listCommand(g, "", "List shared filesystems", "cairn fs list --json"))
	return c
}

// getFilesystem asks for one filesystem, with all that a mount needs beside an access key.
func (g *global) getFilesystem(ctx context.Context, nameOrID string) (*client.Filesystem, error) {
	api, err := g.client()
	if err != nil {
		return nil, err
	}
	return api.GetFilesystem(ctx, nameOrID)
}

func newFSCreateCommand(g *global) *cobra.Command {
	var q client.CreateFilesystemRequest
	c := &cobra.Command{
		Use: "create NAME", Short: "Create a shared filesystem",
		Long: `Create a shared filesystem with an empty root directory owned by uid 0. It has no
fixed size. If the account already has a filesystem of that name, nothing changes.

With --encrypted, mounts encrypt file contents before sending them to the cluster.
You cannot change this later.`,
		Example: "  cairn fs create home\n  cairn fs create web --account alice --encrypted\n  cairn fs create scratch --throughput 100", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			q.Name = args[0]
			f, err := api.CreateFilesystem(c.Context(), q)
			if err != nil {
				return err
			}
			return g.resultf(f, "filesystem %s (%s) is ready in account %s", f.Name, f.ID, f.Account)
		}),
	}
	addNewFilesystemFlags(c, &q)
	c.Flags().StringVar(&q.Throughput, "throughput", "", "limit in MiB/s, bursting (scales with size) or elastic (default elastic: no limit)")
	return c
}

// addNewFilesystemFlags adds the flags for what cannot be changed later.
func addNewFilesystemFlags(c *cobra.Command, q *client.CreateFilesystemRequest) {
	c.Flags().StringVar(&q.Account, "account", "", "account that owns the filesystem (default root)")
	c.Flags().BoolVar(&q.Encrypted, "encrypted", false, "encrypt the filesystem at rest")
	c.Flags().StringVar(&q.Key, "key", "", "KMS key alias or ID (default alias/aws/elasticfilesystem)")
}

var filesystemListing = listing[client.Filesystem]{
	fetch: func(q query) ([]client.Filesystem, error) { return q.api.ListFilesystems(q.ctx) },
	names: func(f *client.Filesystem) []string { return []string{f.Name} },
	heads: "NAME\tID\tDATA\tINODES\tSTATE\tACCOUNT",
	row: func(f *client.Filesystem) string {
		return fmt.Sprintf("%s\t%s\t%s\t%d\t%s\t%s", f.Name, f.ID, size(f.Bytes), f.Inodes, f.State, f.Account)
	},
}

func newFSDeleteCommand(g *global) *cobra.Command {
	force, yes := false, false
	c := &cobra.Command{
		Use: "delete NAME[@SNAPSHOT]", Short: "Delete a filesystem with its contents, or one snapshot",
		Long: `Delete a filesystem with all its files and snapshots, or delete one snapshot. The
filesystem becomes unusable immediately; its name and space are released a little
later. Deleting a filesystem that is mounted or exposed as a bucket requires
--force.

On a terminal, the command shows the size and asks, unless there is no data to lose.`,
		Example: "  cairn fs delete home@before-upgrade", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			name, snapshot, isSnapshot := strings.Cut(args[0], "@")
			inspect := inspectFilesystem
			if isSnapshot {
				inspect = inspectFilesystemSnapshot
			}
			return g.remove(args[0], func(api *cluster) error {
				d, err := g.confirmDeletion(c.Context(), api, args[0], yes, inspect)
				if err != nil {
					return err
				}
				if isSnapshot {
					return api.DeleteFilesystemSnapshot(c.Context(), name, snapshot)
				}
				// Usage is counted with a delay, so the cluster checks what nobody was asked about.
				return api.DeleteFilesystem(c.Context(), d.target, client.DeleteFilesystemOptions{Force: force, IfEmpty: d.empty})
			})
		},
	}
	c.Flags().BoolVar(&force, "force", false, "delete it even if it is in use; its mounts and buckets then fail")
	c.Flags().BoolVar(&yes, "yes", false, "do not ask, even if it holds data")
	return c
}
