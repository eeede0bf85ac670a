package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/loadgen"
)

// offsiteChecks measure off-site backups. The larger bucket has that many keys, and the smaller a tenth.
func offsiteChecks(keys int) []check {
	growth := func(keys int) checkResult {
		return checkResult{What: fmt.Sprintf("Off-site: MiB that a node grows during a first run of %d keys", keys), Target: 128}
	}
	return []check{
		{"offsite-changes", offsiteWithKeys(keys / 10), offsiteChanges, []checkResult{
			growth(keys / 10),
			{What: "Off-site, after 1 % of them changed: bytes sent ÷ bytes of those keys and bodies", Target: 1.5},
			{What: "Off-site, after 1 % of them changed: CPU ÷ that of the first run", Target: 0.05},
		}},
		{"offsite-memory", offsiteWithKeys(keys), offsiteMemory, []checkResult{growth(keys)}},
		{"offsite-first", setup{"Cairn, six processes, and MinIO", startWithVault}, offsiteFirst, []checkResult{
			{What: "Off-site: CPU of a first run ÷ that of rclone sync, with source and target", Target: 1},
			{What: "Off-site: p99 during a first run ÷ p99 before it", Target: 1.5},
		}},
	}
}

// unscheduled leaves only the point and the verification at the start to the cluster.
const unscheduled = "interval: 1000h, verify_interval: 1000h"

func offsiteWithKeys(keys int) setup {
	return setup{fmt.Sprintf("Cairn, six processes, %d keys", keys), func(ctx context.Context, s *system) error {
		// Moves of the bucket's new ranges would be counted as the backup's work.
		settings := []string{"encryption: {default: none}", "ranges: {window: 1000h, size: 1TiB}", fmt.Sprintf("offsite: {target: %s, %s}", s.path("vault"), unscheduled)}
		if err := errors.Join(emptyVault(s), startSix(ctx, s, testproc.Options{Settings: settings})); err != nil {
			return err
		}
		return fill(ctx, s, keys)
	}}
}

func emptyVault(s *system) error {
	return errors.Join(os.RemoveAll(s.path("vault")), os.Mkdir(s.path("vault"), 0o700))
}

// cpuOf returns the CPU time that the system uses during f.
func cpuOf(ctx context.Context, s *system, f func(context.Context) error) (float64, error) {
	got, err := measure(ctx, s, func(context.Context, *system) (work, error) { return loadgen.Once(f), nil }, "")
	return float64(got.CPU), err
}

// takePoint returns the CPU time of a run, and the bytes that it sent.
func takePoint(ctx context.Context, s *system) (cpu, sent float64, err error) {
	cpu, err = cpuOf(ctx, s, func(ctx context.Context) error {
		p, err := s.admin.RunOffsite(ctx, nil)
		if err == nil {
			sent = float64(p.SentBytes)
		}
		return err
	})
	log.Printf("a run sent %.1f MiB with %v of CPU", sent/mib, time.Duration(cpu))
	return cpu, sent, err
}

// firstRun returns the CPU time of a run to an empty directory, and the most MiB that a node grew.
func firstRun(ctx context.Context, s *system) (cpu, growth float64, err error) {
	peaks := func() (all []float64) {
		for _, n := range s.cluster.Nodes() {
			peak, failure := n.PeakRSS()
			err = errors.Join(err, failure)
			all = append(all, float64(peak)/mib)
		}
		return all
	}
	for _, pid := range s.pids {
		const resetPeak = "5" // see proc(5)
		err = errors.Join(err, os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte(resetPeak), 0))
	}
	before := peaks()
	if err := errors.Join(err, emptyVault(s)); err != nil {
		return 0, 0, err
	}
	cpu, _, err = takePoint(ctx, s)
	for i, after := range peaks() {
		growth = max(growth, after-before[i])
	}
	return cpu, growth, err
}

func offsiteMemory(ctx context.Context, s *system) ([]float64, error) {
	_, growth, err := firstRun(ctx, s)
	return []float64{growth}, err
}

func offsiteChanges(ctx context.Context, s *system) ([]float64, error) {
	const size = 100 // as in fill
	first, growth, err := firstRun(ctx, s)
	if err != nil {
		return nil, err
	}
	changes := work{Clients: 32, Ops: s.keys / 100, Do: func(ctx context.Context, i int) error {
		return s.s3.Put(ctx, bucket, nthKey(100*i+rand.IntN(100), s.keys), size)
	}}
	if err := changes.Run(ctx); err != nil {
		return nil, err
	}
	second, sent, err := takePoint(ctx, s)
	return []float64{growth, sent / float64(changes.Ops*(size+len(nthKey(0, 1)))), second / first}, err
}

var vaultURL = "http://" + peerAddress(9100)

// startWithVault starts a cluster with 1 GiB, and a MinIO on one drive as its target.
func startWithVault(ctx context.Context, s *system) error {
	env := []string{
		"MINIO_CI_CD=1", "MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_CALLHOME_ENABLE=off", "MINIO_ROOT_USER=" + peerKey, "MINIO_ROOT_PASSWORD=" + peerSecret,
	}
	if err := s.serve(env, "minio", "server", "--address", strings.TrimPrefix(vaultURL, "http://"), "vault"); err != nil {
		return err
	}
	err := errors.Join(s.connectS3(ctx, vaultURL, peerKey, peerSecret), os.Setenv("AWS_ACCESS_KEY_ID", peerKey), os.Setenv("AWS_SECRET_ACCESS_KEY", peerSecret))
	s.onStop(func() { _, _ = os.Unsetenv("AWS_ACCESS_KEY_ID"), os.Unsetenv("AWS_SECRET_ACCESS_KEY") })
	setting := fmt.Sprintf("offsite: {target: 's3://%s/offsite', endpoint: '%s', %s}", bucket, vaultURL, unscheduled)
	if err := errors.Join(err, startSix(ctx, s, testproc.Options{Settings: []string{setting}})); err != nil {
		return err
	}
	objects, _ := newObjects(s, 8*mib, 4, 128)
	return objects.Run(ctx)
}

// rclone runs that program with the remotes cairn and vault, and returns its CPU time.
func rclone(ctx context.Context, s *system, args ...string) (float64, error) {
	keys, err := s.cluster.Keys()
	const remote = "[%s]\ntype = s3\nprovider = Minio\nendpoint = %s\naccess_key_id = %s\nsecret_access_key = %s\n"
	remotes := fmt.Appendf(nil, remote+remote, "cairn", s.nodes[0].S3, keys.AccessKey, keys.Secret, "vault", vaultURL, peerKey, peerSecret)
	if err := errors.Join(err, os.WriteFile(s.path("rclone.conf"), remotes, 0o600)); err != nil {
		return 0, err
	}
	cmd := exec.CommandContext(ctx, "rclone", args...)
	cmd.Env = []string{"HOME=" + s.dir, "RCLONE_CONFIG=" + s.path("rclone.conf")}
	if out, err := cmd.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("rclone %q: %w: %.1000s", args, err, out)
	}
	return float64(cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()), nil
}

func offsiteFirst(ctx context.Context, s *system) ([]float64, error) {
	empty := func() error {
		_, err := rclone(ctx, s, "delete", "vault:"+bucket)
		return err
	}
	before, err := p99During(ctx, s, func() error { return retry.Sleep(ctx, 15*time.Second) })
	if err != nil {
		return nil, err
	}
	during, err := p99During(ctx, s, func() error {
		_, err := s.admin.RunOffsite(ctx, nil)
		return err
	})
	if err := errors.Join(err, empty()); err != nil {
		return nil, err
	}
	var own float64
	servers, err := cpuOf(ctx, s, func(ctx context.Context) (err error) {
		own, err = rclone(ctx, s, "sync", "cairn:"+bucket, "vault:"+bucket+"/rclone")
		return err
	})
	if err != nil {
		return nil, err
	}
	log.Printf("p99 %v before and %v during a run; rclone sync took %v of CPU", before, during, time.Duration(servers+own))
	// For ten seconds the run would yield to rclone as a client, and so include the cluster's idle time.
	if err := retry.Sleep(ctx, 13*time.Second); err != nil {
		return nil, err
	}
	cpu, _, err := takePoint(ctx, s)
	return []float64{cpu / (servers + own), float64(during) / float64(before)}, errors.Join(err, empty())
}
