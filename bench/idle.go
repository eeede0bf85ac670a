package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

// idleResources is how many buckets, filesystems and volumes the row idle-resources has, of each.
const idleResources = 10_000

// secondCluster is the folder of the cluster that has them, in the empty cluster's.
const secondCluster = "full"

// idleCost is what a system uses in a minute without clients.
type idleCost struct{ cpu, packets float64 }

// manyIdle compares a cluster that has many idle resources with an empty one. The speed of a shared host varies,
// so both are measured in the same minute. They share an interface, so the empty one's packets are counted first.
func manyIdle(ctx context.Context, empty *system) ([]float64, error) {
	alone, err := prepare(empty, "alone", func() (idleCost, error) {
		if err := retry.Sleep(ctx, 3*time.Minute); err != nil { // a cluster that has just formed is busier
			return idleCost{}, err
		}
		return idleMinute(ctx, empty)
	})
	if err != nil {
		return nil, err
	}
	full, err := prepare(empty, "full", func() (*system, error) { return startWithIdle(ctx, empty) })
	if err != nil {
		return nil, err
	}
	var without idleCost
	var beside errgroup.Group
	beside.Go(func() (err error) {
		without, err = idleMinute(ctx, empty)
		return err
	})
	with, err := idleMinute(ctx, full)
	err = errors.Join(err, beside.Wait())
	with.packets -= alone.packets
	without.packets = alone.packets
	log.Printf("idle-resources: %+v a minute, and %+v when empty", with, without)
	return []float64{with.cpu / without.cpu, with.packets / without.packets}, err
}

// startWithIdle starts a second cluster, which ends with the first, and gives it the idle resources.
func startWithIdle(ctx context.Context, first *system) (*system, error) {
	s := &system{dir: first.path(secondCluster), binary: first.binary}
	first.onStop(s.stop)
	if err := os.Mkdir(s.dir, 0o700); err != nil {
		return nil, err
	}
	log.Print("idle-resources: creating the resources and waiting for their first checks takes ten minutes")
	for _, step := range []func(context.Context, *system) error{cairnSix.start, createIdle, awaitSettled} {
		if err := step(ctx, s); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// awaitSettled waits for the end of the work that the creation has caused. It starts over if
// a leader changes, because a new leader examines its resources once.
func awaitSettled(ctx context.Context, s *system) error {
	for range 5 {
		before, err := leaders(ctx, s)
		if err := errors.Join(err, retry.Sleep(ctx, 6*time.Minute), awaitFirstChecks(ctx, s)); err != nil {
			return err
		}
		after, err := leaders(ctx, s)
		log.Printf("idle-resources: the leaders were %v and are %v", before, after)
		if err != nil || slices.Equal(before, after) {
			return err
		}
	}
	return errors.New("the leaders of an idle cluster keep changing")
}

func leaders(ctx context.Context, s *system) (names []string, _ error) {
	status, err := s.admin.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, g := range status.Metadata.Groups {
		names = append(names, g.Leader)
	}
	return names, nil
}

// createIdle sends its requests from all zones. Otherwise leaders would follow them, and return
// during the rounds.
func createIdle(ctx context.Context, s *system) error {
	var admins []*client.Client
	for _, name := range []string{"b1", "c1"} { // buckets are created in zone a
		admin, err := s.cluster.Node(name).AdminClient()
		if err != nil {
			return err
		}
		admins = append(admins, admin)
	}
	return work{Clients: 64, Ops: idleResources, Do: func(ctx context.Context, i int) error {
		name := fmt.Sprint("idle-", i)
		admin := admins[i%len(admins)]
		return await(ctx, func() error { // an election may interrupt it
			_, err := admin.CreateVolume(ctx, client.CreateVolumeRequest{Name: name, SizeGiB: 1, Token: name})
			if err == nil || client.IsKind(err, client.KindExists) {
				_, err = admin.CreateFilesystem(ctx, client.CreateFilesystemRequest{Name: name})
			}
			if err == nil || client.IsKind(err, client.KindExists) {
				err = s.s3.CreateBucket(ctx, name)
			}
			return err
		})
	}}.Run(ctx)
}

// awaitFirstChecks waits until the jobs have examined each new resource, which takes five minutes.
func awaitFirstChecks(ctx context.Context, s *system) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Minute)
	defer cancel()
	busy := func(j client.BackgroundJob) bool { return j.Resource != "" }
	for retry.Sleep(ctx, 20*time.Second) == nil {
		list, err := s.admin.BackgroundJobs(ctx)
		if err != nil || len(list.UnknownNodes) == 0 && !slices.ContainsFunc(list.Jobs, busy) {
			return err
		}
	}
	return fmt.Errorf("idle resources still have background jobs: %w", ctx.Err())
}

func idleMinute(ctx context.Context, s *system) (idleCost, error) {
	before, err1 := loopbackPackets()
	cpu, err2 := s.coreShare(ctx, time.Minute)
	after, err3 := loopbackPackets()
	return idleCost{cpu, after - before}, errors.Join(err1, err2, err3)
}

// loopbackPackets returns how many packets the benchmark's network namespace has carried.
func loopbackPackets() (packets float64, err error) {
	table, err := os.ReadFile("/proc/net/dev")
	if err != nil {
		return 0, err
	}
	_, counters, _ := strings.Cut(string(table), "lo:")
	var size float64
	_, err = fmt.Sscan(counters, &size, &packets)
	return packets, err
}
