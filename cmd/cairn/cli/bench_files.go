package cli

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

// filesOptions are the flags of `cairn bench files`.
type filesOptions struct {
	dir         string
	rounds      int
	writeBehind bool
	small       int // files a round and kind
	large       int // MiB of the file that is written and read a round
}

func newBenchFilesCommand(g *global) *cobra.Command {
	o := filesOptions{}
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
		RunE:    func(c *cobra.Command, _ []string) error { return runBenchFiles(c.Context(), g, o) },
	}
	f := c.Flags()
	f.StringVar(&o.dir, "dir", ".", "directory for the mounts, on the disk to compare against")
	f.IntVar(&o.rounds, "rounds", 5, "number of rounds")
	f.IntVar(&o.small, "small", 480, "files per round and workload")
	f.IntVar(&o.large, "large", 96, "MiB written and read per round")
	f.BoolVar(&o.writeBehind, "write-behind", false, "mount the filesystem with --write-behind")
	return c
}

// place is a directory where the work is done, with what has been measured there.
type place struct {
	*bench
	dir        string
	filesystem string // of the cluster; empty: it is none
}

func runBenchFiles(ctx context.Context, g *global, o filesOptions) error {
	if o.rounds < 1 || o.small < fileThreads || o.large < 1 {
		return usagef("--rounds and --large must be at least 1, and --small at least %d", fileThreads)
	}
	return inPlaces(ctx, g, o.dir, o.rounds, o.writeBehind, func(places ...place) error { return fileRounds(ctx, o, places...) })
}

// inPlaces measures the same in a filesystem of the cluster, in a loopback and on the disk of dir,
// and reports it side by side.
func inPlaces(ctx context.Context, g *global, dir string, rounds int, writeBehind bool, f func(...place) error) (err error) {
	work, err := os.MkdirTemp(dir, "files-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	at := func(name string) place {
		return place{&bench{g: g, name: name, samples: map[string][]sample{}, o: benchOptions{rounds: rounds}}, filepath.Join(work, name), ""}
	}
	cairn, loopback, disk := at("cairn"), at("loopback"), at("disk")
	for _, p := range []place{cairn, loopback, disk} {
		if err := os.Mkdir(p.dir, 0o755); err != nil {
			return err
		}
	}
	disk.usage = func(context.Context) (u client.ResourceUsage, err error) { return u, nil } // the kernel serves it
	endCairn, err := cairn.mountCluster(ctx, writeBehind)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, endCairn()) }()
	endLoopback, err := loopback.mountLoopback(disk.dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, endLoopback()) }()
	cairn.beside = []*bench{loopback.bench, disk.bench}
	if err := f(cairn, loopback, disk); err != nil {
		return err
	}
	return cairn.report()
}

// mountCluster makes a filesystem and mounts it.
func (p *place) mountCluster(ctx context.Context, writeBehind bool) (end func() error, err error) {
	api, err := p.g.client()
	if err != nil {
		return nil, err
	}
	name := fmt.Sprintf("bench-%08x", rand.Uint32())
	p.filesystem = name
	if _, err := api.CreateFilesystem(ctx, client.CreateFilesystemRequest{Name: name}); err != nil {
		return nil, err
	}
	remove := func() error {
		return api.DeleteFilesystem(context.WithoutCancel(ctx), name, client.DeleteFilesystemOptions{Force: true})
	}
	pid, unmount, err := p.g.startMount("mount", "--foreground", fmt.Sprint("--write-behind=", writeBehind), "--admin", p.g.admin, name, p.dir)
	if err != nil {
		return nil, errors.Join(err, remove())
	}
	p.usage = func(ctx context.Context) (client.ResourceUsage, error) {
		mount, err := processUsage(pid)
		if err != nil {
			return mount, err
		}
		u, err := api.usage(ctx)
		u.CPUSeconds += mount.CPUSeconds
		return u, err
	}
	return func() error { return errors.Join(unmount(), remove()) }, nil
}

// mountLoopback mounts the loopback of a directory.
func (p *place) mountLoopback(original string) (end func() error, err error) {
	pid, end, err := p.g.startMount("bench", "loopback", original, p.dir)
	if err != nil {
		return nil, err
	}
	p.usage = func(context.Context) (client.ResourceUsage, error) { return processUsage(pid) }
	return end, nil
}
