package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/spf13/cobra"
)

// treeDir is how many files a directory of the tree has, but for one, which has a tenth of all.
const treeDir = 1000

// treeOptions are the flags of `cairn bench tree`.
type treeOptions struct {
	writeBehind bool
	dir         string
	files       int
}

func newBenchTreeCommand(g *global) *cobra.Command {
	o := treeOptions{}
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
		RunE:    func(c *cobra.Command, _ []string) error { return runBenchTree(c.Context(), g, o) },
	}
	c.Flags().StringVar(&o.dir, "dir", ".", "directory for the mounts, on the disk to compare against")
	c.Flags().IntVar(&o.files, "files", 100_000, "number of files")
	c.Flags().BoolVar(&o.writeBehind, "write-behind", false, "mount the filesystem with --write-behind")
	return c
}

func runBenchTree(ctx context.Context, g *global, o treeOptions) error {
	if o.files < 10*fileThreads {
		return usagef("--files must be at least %d", 10*fileThreads)
	}
	return inPlaces(ctx, g, o.dir, 1, o.writeBehind, func(places ...place) error {
		for _, phase := range []struct {
			name string
			do   func(ctx context.Context, p *place) error
		}{
			{"tree-make", func(ctx context.Context, p *place) error { return p.makeTree(ctx, o.files) }},
			{"tree-find", func(ctx context.Context, p *place) error { return p.run(ctx, "find", p.tree()) }},
			{"tree-list", func(ctx context.Context, p *place) error { return p.run(ctx, "ls", "-l", p.treeDir(0)) }},
			{"tree-usage", func(ctx context.Context, p *place) error { return p.treeUsage(ctx) }},
			{"tree-remove", func(ctx context.Context, p *place) error { return p.run(ctx, "rm", "-r", p.tree()) }},
		} {
			for _, p := range places {
				fmt.Fprintf(g.err, "%s: %s\n", phase.name, p.name)
				if err := p.measure(ctx, phase.name, o.files, 0, func(ctx context.Context) error { return phase.do(ctx, &p) }); err != nil {
					return fmt.Errorf("%s on %s: %w", phase.name, p.name, err)
				}
			}
		}
		return nil
	})
}

// tree is where the files are. Each place has its own, as the loopback shows the disk's.
func (p *place) tree() string { return filepath.Join(p.dir, p.name+"-tree") }

func (p *place) treeDir(i int) string { return filepath.Join(p.tree(), fmt.Sprintf("%06d", i)) }

// makeTree makes the files, a directory at a time by each thread. The first has a tenth of them.
func (p *place) makeTree(ctx context.Context, files int) error {
	if err := os.Mkdir(p.tree(), 0o755); err != nil {
		return err
	}
	large := files / 10
	dirs := 1 + (files-large+treeDir-1)/treeDir
	return parallel(ctx, fewThreads, dirs, func(ctx context.Context, dir int) error {
		n := min(treeDir, files-large-(dir-1)*treeDir)
		if dir == 0 {
			n = large
		}
		if err := os.Mkdir(p.treeDir(dir), 0o755); err != nil {
			return err
		}
		for i := 0; i < n && ctx.Err() == nil; i++ {
			if err := os.WriteFile(filepath.Join(p.treeDir(dir), fmt.Sprintf("file-%06d", i)), nil, 0o644); err != nil {
				return err
			}
		}
		return ctx.Err()
	})
}

// treeUsage asks what the tree takes.
func (p *place) treeUsage(ctx context.Context) error {
	if p.filesystem == "" {
		return p.run(ctx, "du", "-s", p.tree())
	}
	api, err := p.g.client()
	if err != nil {
		return err
	}
	_, err = api.PathUsage(ctx, p.filesystem, "/"+filepath.Base(p.tree()))
	return err
}

// run runs a program. Nobody reads what it prints, but for its errors.
func (p *place) run(ctx context.Context, name string, args ...string) error {
	c := exec.CommandContext(ctx, name, args...)
	c.Stderr = p.g.err
	return c.Run()
}
