package server

import (
	"context"
	"path/filepath"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	signOutsFile = "sign-outs.json"

	iamSaveInterval = 5 * time.Second
	// lastIAMSaveTime is how long a node without a quorum delays its stop.
	lastIAMSaveTime = time.Second
)

// keepSavingIAM stores what IAM holds only in memory, whichever listeners the node has: sign-outs that
// could not be stored at once, and the last uses of keys. stop does so a last time.
func (s *Server) keepSavingIAM() (stop func()) {
	if err := s.iam.KeepSignOutsIn(filepath.Join(s.cfg.Settings.Dir, signOutsFile)); err != nil {
		s.cfg.Logger.Warn("cannot read the console sign-outs that were waiting for a quorum", "err", err,
			"next", "delete the access keys of sessions that may have been copied")
	}
	life, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		tick := time.NewTicker(iamSaveInterval)
		defer tick.Stop()
		for {
			select {
			case <-life.Done():
				return
			case <-tick.C:
				s.saveIAM(life, iamSaveInterval)
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
		s.saveIAM(context.Background(), lastIAMSaveTime)
	}
}

func (s *Server) saveIAM(life context.Context, limit time.Duration) {
	ctx, cancel := context.WithTimeout(life, limit)
	defer cancel()
	err := s.iam.SaveSignOuts(ctx, clustertime.Now())
	retry.Track(s.node.Retries(), "console-sign-outs", "").Note(err)
	if err != nil && life.Err() == nil {
		s.cfg.Logger.Warn("cannot tell the other nodes of a console sign-out yet", "err", err)
	}
	err = s.iam.SaveKeyUses(ctx, clustertime.Now())
	retry.Track(s.node.Retries(), "access-key-usage", "").Note(err)
	if err != nil {
		s.cfg.Logger.Debug("cannot save the last-used times of access keys yet", "err", err)
	}
}

// syncNames waits until the node that serves names has all that the root Raft group has committed.
func (s *Server) syncNames(ctx context.Context) error {
	nodes := s.cfg.Nodes()
	if len(nodes) == 0 {
		return store.Errorf(store.KindUnavailable, "read credentials", "no node of this process is running")
	}
	return nodes[0].Root().Sync(ctx)
}
