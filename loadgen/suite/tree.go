package suite

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/cairn-storage/cairn/loadgen"
)

// treeDir is how many files a directory of the tree has, but for one, which has a tenth of all.
const treeDir = 1000

// Tree has the flags of `cairn bench tree`.
type Tree struct {
	WriteBehind bool
	Dir         string
	Files       int
}

// Run makes a large tree, and times find, ls, du and rm in it.
func (o Tree) Run(ctx context.Context, env Env) (*Report, error) {
	return inPlaces(ctx, env, o.Dir, 1, o.WriteBehind, func(places ...place) error {
		for _, phase := range []struct {
			name string
			do   func(ctx context.Context, p *place) error
		}{
			{"tree-make", func(ctx context.Context, p *place) error { return p.makeTree(ctx, o.Files) }},
			{"tree-find", func(ctx context.Context, p *place) error { return p.run(ctx, "find", p.tree()) }},
			{"tree-list", func(ctx context.Context, p *place) error { return p.run(ctx, "ls", "-l", p.treeDir(0)) }},
			{"tree-usage", func(ctx context.Context, p *place) error { return p.treeUsage(ctx) }},
			{"tree-remove", func(ctx context.Context, p *place) error { return p.run(ctx, "rm", "-r", p.tree()) }},
		} {
			for _, p := range places {
				fmt.Fprintf(env.Progress, "%s: %s\n", phase.name, p.name)
				if err := p.measure(ctx, phase.name, o.Files, 0, loadgen.Once(func(ctx context.Context) error { return phase.do(ctx, &p) })); err != nil {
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
	return loadgen.Work{Clients: fewThreads, Ops: dirs, Do: func(ctx context.Context, dir int) error {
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
	}}.Run(ctx)
}

// treeUsage asks what the tree takes.
func (p *place) treeUsage(ctx context.Context) error {
	if p.filesystem == "" {
		return p.run(ctx, "du", "-s", p.tree())
	}
	_, err := p.Admin.PathUsage(ctx, p.filesystem, "/"+filepath.Base(p.tree()))
	return err
}

// run runs a program. Nobody reads what it prints, but for its errors.
func (p *place) run(ctx context.Context, name string, args ...string) error {
	c := exec.CommandContext(ctx, name, args...)
	c.Stderr = p.Progress
	return c.Run()
}
