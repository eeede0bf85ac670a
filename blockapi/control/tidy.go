package control

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// tidyEvery is how often keys are examined, and work in a family that has not ended.
const tidyEvery = 10 * time.Minute

// Run works at copies, and runs the background jobs, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	if s.registerer != nil {
		if err := s.registerer.Register(s.copiedBytes); err != nil {
			s.log.Warn("cannot register the metric of copied bytes", "err", err)
		} else {
			defer s.registerer.Unregister(s.copiedBytes)
		}
	}
	var copier sync.WaitGroup
	copier.Go(func() { s.runCopies(ctx) })
	defer copier.Wait()
	schedule.Start(s.store, s.now, s.log).Serve(ctx, s.jobs()...)
}

// jobs end what was begun and what has had its time, take up copies that nobody works
// at, take the snapshots that are scheduled, delete and rotate the keys whose time has come, and
// tidy the registry. Any number may run at once.
func (s *Service) jobs() []schedule.Job {
	snapshots := catalog.FamilyJob("volume-snapshot-schedules", s.keepSchedules)
	snapshots.DependsOn = func(kind store.NameKind, name string) bool {
		return kind == store.NameBlock && strings.HasPrefix(name, schedulePrefix)
	}
	jobs := []schedule.Job{catalog.FamilyJob("volume-housekeeping", s.tidyFamily), snapshots}
	jobs = append(jobs, s.catalog.Jobs()...)
	return append(jobs, schedule.Periodic("kms-housekeeping", tidyEvery, s.keys.Tidy))
}

// Tidy runs all background jobs now. It goes on behind what fails and returns all errors.
func (s *Service) Tidy(ctx context.Context) error {
	_, err := schedule.RunAll(ctx, s.store, s.jobs()...)
	return err
}
