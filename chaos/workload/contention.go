package workload

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/cairn-storage/cairn/chaos/contention"
	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

const (
	contentionMounts = 3
	// contentionPatience is far more than any call takes in a healthy cluster on a busy host.
	contentionPatience = 2 * time.Minute
)

// Contention is a run of package contention on three mounts of a new filesystem.
type Contention struct {
	// Filesystem is its name. It is deleted if the run passes.
	Filesystem string
	// Dir gets the mount points and the logs of the mounts.
	Dir string
	// Split spreads the directories over ranges in three metadata groups.
	Split    bool
	Work     []string
	Duration time.Duration
	Seed     uint64
	// RoundTimeout raises the limit of two minutes for a round, for slow builds.
	RoundTimeout time.Duration
}

// Run needs a healthy cluster. Nothing is mounted afterwards.
func (x Contention) Run(ctx context.Context, c *testproc.Cluster) ([]contention.Progress, error) {
	node := c.Nodes()[0]
	for _, args := range [][]string{{"fs", "create", x.Filesystem}, {"fs", "modify", x.Filesystem, "--trash", "1"}} {
		if _, err := node.Cairn(ctx, args...); err != nil {
			return nil, err
		}
	}
	progress, err := x.mountAndCheck(ctx, c)
	if err == nil {
		_, err = node.Cairn(ctx, "fs", "delete", x.Filesystem)
	}
	return progress, err
}

func (x Contention) mountAndCheck(ctx context.Context, c *testproc.Cluster) ([]contention.Progress, error) {
	api, err := c.Nodes()[0].AdminClient()
	if err != nil {
		return nil, err
	}
	o := contention.Options{
		Work: x.Work, Duration: x.Duration, Patience: max(x.RoundTimeout, contentionPatience), Seed: x.Seed,
		Restore: func(ctx context.Context, path string) error {
			_, err := c.Nodes()[0].Cairn(ctx, "fs", "restore", x.Filesystem, "/"+path)
			return err
		},
		Sessions: func(ctx context.Context) ([]uint64, error) { return sessionNumbers(ctx, api, x.Filesystem) },
	}
	var mounts []*testproc.Mount
	for i := range contentionMounts {
		dir := filepath.Join(x.Dir, fmt.Sprint("contention", i+1))
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, err
		}
		m, err := c.Mount(ctx, x.Filesystem, dir)
		if err != nil {
			return nil, err
		}
		defer m.Unmount()
		mounts = append(mounts, m)
		o.Mounts = append(o.Mounts, dir)
	}
	if x.Split {
		if err := x.split(ctx, c.Nodes()[0], o.Mounts[0]); err != nil {
			return nil, err
		}
	}
	progress, err := contention.Run(ctx, o)
	for _, m := range mounts {
		if !m.Running() {
			err = errors.Join(err, fmt.Errorf("mount %s exited unexpectedly: see %s", m.Dir, m.Log))
		}
		if errors.Is(err, contention.ErrHang) {
			m.Quit() // its log gets the stack traces
		}
	}
	return progress, err
}

// split gives each directory a range. Neighbours in the list, between which jobs move, get different groups.
func (x Contention) split(ctx context.Context, node *testproc.Node, mount string) error {
	const groups = 3 // the default
	for i, dir := range contention.Directories() {
		if err := os.Mkdir(filepath.Join(mount, dir), 0o755); err != nil {
			return err
		}
		name, path := "fs:"+x.Filesystem, "/"+dir
		for _, args := range [][]string{{"metadata", "split", name, path}, {"metadata", "move", name, path, "--to", fmt.Sprint(1 + i%groups)}} {
			if _, err := node.Cairn(ctx, args...); err != nil {
				return err
			}
		}
	}
	return nil
}

func sessionNumbers(ctx context.Context, api *client.Client, filesystem string) (numbers []uint64, err error) {
	sessions, err := api.ListFilesystemSessions(ctx, filesystem)
	for _, s := range sessions {
		numbers = append(numbers, s.Session)
	}
	return numbers, err
}
