package volumeops

import (
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/permit"
)

// onEveryVolume is the authorization of a rule that the cluster applies to the volumes and snapshots
// of every account. Any of them may get the tag that it selects. Every rule can delete snapshots.
func (s *Service) onEveryVolume(c *caller.Caller, action string) error {
	if err := c.RequireCluster(); err != nil {
		return err
	}
	if err := c.RequireEveryAccount(); err != nil {
		return err
	}
	volumes := "arn:aws:ec2:" + s.region + ":*:volume/*"
	snapshots := permit.SnapshotARN(s.region, "*")
	needs := [][2]string{{action, volumes}, {"ec2:DeleteSnapshot", volumes}, {"ec2:DeleteSnapshot", snapshots}}
	if action == actionSnapshot {
		needs = append(needs, [2]string{action, snapshots})
	}
	for _, need := range needs {
		if err := c.Authorize(iam.Request{Action: need[0], Resource: need[1], Every: true, Keys: iam.Keys{"ec2:region": {s.region}}}); err != nil {
			return err
		}
	}
	return c.Proceed()
}

// Schedules is [control.Service.Schedules]. They name no resource, so they need no action.
func (s *Service) Schedules(c *caller.Caller) ([]*control.Schedule, error) {
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return s.volumes.Schedules(c.Context())
}

// AddSchedule is [control.Service.AddSchedule].
func (s *Service) AddSchedule(c *caller.Caller, x *control.Schedule) error {
	if err := s.onEveryVolume(c, actionSnapshot); err != nil {
		return err
	}
	return s.volumes.AddSchedule(c.Context(), x)
}

// RemoveSchedule is [control.Service.RemoveSchedule].
func (s *Service) RemoveSchedule(c *caller.Caller, name string) error {
	if err := s.onEveryVolume(c, actionSnapshot); err != nil {
		return err
	}
	return s.volumes.RemoveSchedule(c.Context(), name)
}

// Retentions is [control.Service.Retentions]. They name no resource, so they need no action.
func (s *Service) Retentions(c *caller.Caller) ([]*control.Retention, error) {
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return s.volumes.Retentions(c.Context())
}

// AddRetention is [control.Service.AddRetention].
func (s *Service) AddRetention(c *caller.Caller, x *control.Retention) error {
	if err := s.onEveryVolume(c, "ec2:DeleteVolume"); err != nil {
		return err
	}
	return s.volumes.AddRetention(c.Context(), x)
}

// RemoveRetention is [control.Service.RemoveRetention].
func (s *Service) RemoveRetention(c *caller.Caller, name string) error {
	if err := s.onEveryVolume(c, "ec2:DeleteVolume"); err != nil {
		return err
	}
	return s.volumes.RemoveRetention(c.Context(), name)
}
