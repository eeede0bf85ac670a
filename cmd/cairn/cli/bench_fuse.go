package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/fileapi/mountd"
	"github.com/cairn-storage/cairn/loadgen/suite"
)

func newBenchFilesCommand(g *global) *cobra.Command {
	var o suite.Files
	c := &cobra.Command{
		Use:   "files",
		Short: "Benchmark a shared filesystem against a FUSE loopback and the local disk",
		Long: `Mount a temporary filesystem, then create, stat, rename, write and read files in it.
Print the median of several rounds. CPU time includes the
servers and the mount process.

Each round also runs on the disk of --dir, both directly and through the go-fuse
loopback filesystem, which shows the cost of FUSE itself. Those two neither sync nor
replicate new files, while Cairn commits them to disks in two zones.

Requires root and /dev/fuse.`,
		Example: "  cairn bench files --dir /var/tmp",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if o.Rounds < 1 || o.Small < suite.FileThreads || o.Large < 1 {
				return usagef("--rounds and --large must be at least 1, and --small at least %d", suite.FileThreads)
			}
			return g.benchMounts(c.Context(), o.Run)
		},
	}
	f := c.Flags()
	f.StringVar(&o.Dir, "dir", ".", "directory for the mounts, on the disk to compare against")
	f.IntVar(&o.Rounds, "rounds", 5, "number of rounds")
	f.IntVar(&o.Small, "small", 480, "files per round and workload")
	f.IntVar(&o.Large, "large", 96, "MiB written and read per round")
	f.BoolVar(&o.WriteBehind, "write-behind", false, "mount the filesystem with --write-behind")
	return c
}

func newBenchTreeCommand(g *global) *cobra.Command {
	var o suite.Tree
	c := &cobra.Command{
		Use:   "tree",
		Short: "Benchmark find, ls, du and rm on a large directory tree",
		Long: `Create a tree of empty files in a temporary filesystem: a tenth of them in one
directory, and the rest 1,000 to a directory. Then time one run each of find, ls -l
of the large directory, du and rm -r. On Cairn, du is "cairn fs du", which reads
stored totals instead of walking the tree.

The same steps run on the disk of --dir, both directly and through the go-fuse
loopback filesystem. CPU time includes the servers and the mount process. Requires
root and /dev/fuse.`,
		Example: "  cairn bench tree --files 1000000 --dir /var/tmp",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if o.Files < 10*suite.FileThreads {
				return usagef("--files must be at least %d", 10*suite.FileThreads)
			}
			return g.benchMounts(c.Context(), o.Run)
		},
	}
	c.Flags().StringVar(&o.Dir, "dir", ".", "directory for the mounts, on the disk to compare against")
	c.Flags().IntVar(&o.Files, "files", 100_000, "number of files")
	c.Flags().BoolVar(&o.WriteBehind, "write-behind", false, "mount the filesystem with --write-behind")
	return c
}

func (g *global) benchMounts(ctx context.Context, run func(context.Context, suite.Env) (*suite.Report, error)) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	return g.runBench(ctx, run, suite.Env{Admin: api.Client, AdminFlag: g.admin, Progress: g.err})
}

func newBenchLoopbackCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use:   "loopback ORIGINAL DIR",
		Short: "Mount a directory through a FUSE loopback, as a baseline",
		Long: `Mount ORIGINAL on DIR with the go-fuse loopback filesystem until you press Ctrl-C.
The kernel caches neither names nor attributes, so every call reaches the FUSE
process. Requires root and /dev/fuse.`,
		Example: "  cairn bench loopback /var/tmp /mnt",
		Args:    cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			original, dir := args[0], args[1]
			return suite.Loopback(c.Context(), original, dir, func() (err error) {
				if g.json {
					err = json.NewEncoder(g.out).Encode(&mountd.Result{Event: "mounted", Filesystem: original, Dir: dir, PID: os.Getpid()})
				} else {
					_, err = fmt.Fprintf(g.out, "%s is mounted on %s; press Ctrl-C to unmount\n", original, dir)
				}
				return err
			})
		},
	}
}
