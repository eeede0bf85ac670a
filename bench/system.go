package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/loadgen"
)

// setup is a way to run a storage system.
type setup struct {
	name  string
	start func(context.Context, *system) error
}

// system is a running storage system. Its start function sets what the system offers.
type system struct {
	dir    string
	binary string // of Cairn
	pids   []int  // whose CPU time counts

	s3     *loadgen.S3
	trust  *tls.Config                                                 // of the S3 client; nil without HTTPS
	export func(ctx context.Context) (address, name string, err error) // creates a volume of volumeSize or more
	mount  func(ctx context.Context, dir string) error                 // mounts the one filesystem

	nodes   []*client.ServerInfo // of Cairn
	admin   *client.Client
	cluster *testproc.Cluster
	console consoleAccess
	keys    int // how many the bucket was filled with

	prepared map[string]any
	cleanups []func()
}

// withSystems starts systems in new directories, calls f, and removes them. After an error their logs stay.
func withSystems(ctx context.Context, o options, setups []setup, f func([]*system) error) (err error) {
	var systems []*system
	defer func() {
		for _, s := range systems {
			s.stop()
			if err != nil && ctx.Err() == nil {
				err = errors.Join(err, s.keepLogs(o.out))
			}
			err = errors.Join(err, os.RemoveAll(s.dir))
		}
	}()
	for _, su := range setups {
		s := &system{binary: o.binary, prepared: map[string]any{}}
		s.dir, err = os.MkdirTemp(o.dir, "bench-")
		if err != nil {
			return err
		}
		systems = append(systems, s)
		if err := su.start(ctx, s); err != nil {
			return fmt.Errorf("start %s: %w (logs are in %s)", su.name, err, o.out)
		}
	}
	return f(systems)
}

func (s *system) onStop(f func()) { s.cleanups = append(s.cleanups, f) }

func (s *system) stop() {
	for _, f := range slices.Backward(s.cleanups) {
		f()
	}
}

func (s *system) path(name string) string { return filepath.Join(s.dir, name) }

func (s *system) keepLogs(out string) error {
	logs, _ := filepath.Glob(s.path("*.log"))
	ofSecond, _ := filepath.Glob(s.path(secondCluster + "/*.log"))
	logs = append(logs, ofSecond...)
	if len(logs) == 0 {
		return nil
	}
	to := filepath.Join(out, filepath.Base(s.dir))
	return errors.Join(os.Mkdir(to, 0o755), command(context.Background(), "cp", append(logs, "--backup=numbered", to)...))
}

// serve starts a server process that counts for the system and ends with it.
func (s *system) serve(env []string, name string, args ...string) error {
	log, err := os.Create(s.path(fmt.Sprintf("%s-%d.log", filepath.Base(name), len(s.pids))))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(name, args...)
	cmd.Dir = s.dir
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.dir, "AWS_EC2_METADATA_DISABLED=true"}, env...)
	if err := testproc.Spawn(cmd); err != nil {
		return fmt.Errorf("%w (bench/install.sh installs the peers)", err)
	}
	s.pids = append(s.pids, cmd.Process.Pid)
	s.onStop(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // it may have ended
		_ = cmd.Wait()
	})
	return nil
}

const bucket, readyKey = "bench", "ready"

// connectS3 waits until the endpoint takes a bucket and an object.
func (s *system) connectS3(ctx context.Context, endpoint, key, secret string) error {
	s.s3 = loadgen.NewS3(endpoint, "us-east-1", aws.Credentials{AccessKeyID: key, SecretAccessKey: secret})
	s.s3.API.Options().HTTPClient.(*http.Client).Transport.(*http.Transport).TLSClientConfig = s.trust
	return await(ctx, func() error {
		_ = s.s3.CreateBucket(ctx, bucket) // an earlier try may have made it
		return s.s3.Put(ctx, bucket, readyKey, 1<<20)
	})
}

// prepare returns what f made for the system, and calls f only the first time.
func prepare[T any](s *system, name string, f func() (T, error)) (T, error) {
	if made, ok := s.prepared[name]; ok {
		return made.(T), nil
	}
	made, err := f()
	if err == nil {
		s.prepared[name] = made
	}
	return made, err
}

// await repeats f until it succeeds, for up to three minutes.
func await(ctx context.Context, f func() error) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	for {
		if err := f(); err == nil || retry.Sleep(ctx, 200*time.Millisecond) != nil {
			return err
		}
	}
}

func awaitPort(ctx context.Context, address string) error {
	return await(ctx, func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}
