package main

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/loadgen"
	"github.com/cairn-storage/cairn/server/gateway"
)

// Cairn has three zones of two nodes, and its default settings.
var (
	cairnOne     = setup{"Cairn, one process", startOne}
	cairnSix     = setup{"Cairn, six processes", func(ctx context.Context, s *system) error { return startSix(ctx, s, testproc.Options{}) }}
	cairnDelayed = setup{"Cairn, six processes, 1 ms between zones", startDelayed}
)

// withBinary returns the setup with another build of Cairn.
func (su setup) withBinary(binary string) setup {
	return setup{"Base", func(ctx context.Context, s *system) error {
		s.binary = binary
		return su.start(ctx, s)
	}}
}

func startOne(ctx context.Context, s *system) error {
	const anyPort = "127.0.0.1:0"
	dir := s.path("dev")
	if err := s.serve(nil, s.binary, "dev", "--dir", dir, "--s3", anyPort, "--admin", anyPort, "--nbd", anyPort, "--files", anyPort); err != nil {
		return err
	}
	return connectCairn(ctx, s, dir)
}

func startSix(ctx context.Context, s *system, o testproc.Options) (err error) {
	o.Binary, o.Dir = s.binary, s.dir
	s.cluster, err = testproc.Start(ctx, o)
	if err != nil {
		return err
	}
	s.onStop(s.cluster.Close)
	var dirs []string
	for _, n := range s.cluster.Nodes() {
		dirs, s.pids = append(dirs, n.Dir), append(s.pids, n.PID())
	}
	return connectCairn(ctx, s, dirs...)
}

func startDelayed(ctx context.Context, s *system) error {
	if err := startSix(ctx, s, testproc.Options{Network: true}); err != nil {
		return err
	}
	return delayZones(ctx, s, time.Millisecond)
}

// connectCairn waits until the cluster is healthy. All clients use the first node.
func connectCairn(ctx context.Context, s *system, dirs ...string) (err error) {
	for _, dir := range dirs {
		err := await(ctx, func() error {
			info, err := client.ReadServerInfo(dir)
			if err != nil || info.S3 == "" || info.NBD == "" {
				return errors.Join(errors.New("the node does not serve"), err)
			}
			s.nodes = append(s.nodes, info)
			return nil
		})
		if err != nil {
			return err
		}
	}
	first := s.nodes[0]
	if s.cluster != nil { // its nodes may have network namespaces
		s.admin, err = s.cluster.Nodes()[0].AdminClient()
	} else {
		s.admin, err = client.New(client.Config{Address: first.URL, Token: first.Token})
	}
	if err != nil {
		return err
	}
	s.export = func(ctx context.Context) (string, string, error) {
		_, err := loadgen.CreateVolume(ctx, s.admin, "bench")
		return first.NBD, "bench", err
	}
	var key, secret string
	s.mount = func(ctx context.Context, dir string) error {
		_, err := prepare(s, "filesystem", func() (*client.Filesystem, error) {
			return s.admin.CreateFilesystem(ctx, client.CreateFilesystemRequest{Name: "bench"})
		})
		if err != nil {
			return err
		}
		where := []string{"--admin", dirs[0]}
		if s.cluster != nil {
			where, err = s.cluster.Nodes()[0].MountFlags(ctx, "bench")
			if err != nil {
				return err
			}
		}
		env := []string{"AWS_ACCESS_KEY_ID=" + key, "AWS_SECRET_ACCESS_KEY=" + secret}
		return s.serve(env, s.binary, append([]string{"mount", "--foreground", "bench", dir}, where...)...)
	}
	if err := awaitHealthy(ctx, s); err != nil {
		return err
	}
	err = await(ctx, func() error {
		keys, err := gateway.ReadCredentials(filepath.Join(dirs[0], "credentials"))
		if err == nil {
			key, secret = keys.AccessKey, keys.Secret
		}
		return err
	})
	if err != nil {
		return err
	}
	s.console = consoleAccess{first.URL, key, secret}
	return s.connectS3(ctx, first.S3, key, secret)
}

func awaitHealthy(ctx context.Context, s *system) error {
	return await(ctx, func() error {
		status, err := s.admin.Status(ctx)
		if err == nil && status.Verdict != "healthy" {
			return errors.New(status.Summary)
		}
		return err
	})
}
