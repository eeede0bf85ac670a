package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/loadgen"
)

// Files has the flags of `cairn bench files`.
type Files struct {
	Dir         string
	Rounds      int
	WriteBehind bool
	Small       int // files a round and kind
	Large       int // MiB of the file that is written and read a round
}

// place is a directory where the work is done, with what has been measured there.
type place struct {
	*bench
	dir        string
	filesystem string // of the cluster; empty: it is none
}

// Run creates, stats, renames, writes and reads files.
func (o Files) Run(ctx context.Context, env Env) (*Report, error) {
	return inPlaces(ctx, env, o.Dir, o.Rounds, o.WriteBehind, func(places ...place) error { return fileRounds(ctx, o, places...) })
}

// inPlaces measures the same in a filesystem of the cluster, in a loopback and on the disk of dir,
// and reports it side by side.
func inPlaces(ctx context.Context, env Env, dir string, rounds int, writeBehind bool, f func(...place) error) (_ *Report, err error) {
	work, err := os.MkdirTemp(dir, "files-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	at := func(name string) place {
		return place{&bench{Env: env, name: name, rounds: rounds, samples: map[string][]sample{}}, filepath.Join(work, name), ""}
	}
	cairn, loopback, disk := at("cairn"), at("loopback"), at("disk")
	for _, p := range []place{cairn, loopback, disk} {
		if err := os.Mkdir(p.dir, 0o755); err != nil {
			return nil, err
		}
	}
	endCairn, err := cairn.mountCluster(ctx, writeBehind)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, endCairn()) }()
	endLoopback, err := loopback.mountLoopback(disk.dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, endLoopback()) }()
	cairn.beside = []*bench{loopback.bench, disk.bench}
	if err := f(cairn, loopback, disk); err != nil {
		return nil, err
	}
	return cairn.results(), nil
}

// mountCluster makes a filesystem and mounts it.
func (p *place) mountCluster(ctx context.Context, writeBehind bool) (end func() error, err error) {
	name := temporaryName()
	p.filesystem = name
	if _, err := p.Admin.CreateFilesystem(ctx, client.CreateFilesystemRequest{Name: name}); err != nil {
		return nil, err
	}
	remove := func() error {
		return p.Admin.DeleteFilesystem(context.WithoutCancel(ctx), name, client.DeleteFilesystemOptions{Force: true})
	}
	pid, unmount, err := p.startMount("mount", "--foreground", fmt.Sprint("--write-behind=", writeBehind), "--admin", p.AdminFlag, name, p.dir)
	if err != nil {
		return nil, errors.Join(err, remove())
	}
	p.meter = loadgen.Meter{PIDs: []int{pid}, Admin: p.Admin}
	return func() error { return errors.Join(unmount(), remove()) }, nil
}

// mountLoopback mounts the loopback of a directory.
func (p *place) mountLoopback(original string) (end func() error, err error) {
	pid, end, err := p.startMount("bench", "loopback", original, p.dir)
	if err != nil {
		return nil, err
	}
	p.meter.PIDs = []int{pid}
	return end, nil
}
