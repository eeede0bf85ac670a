package admin

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/node/health"
)

// statusOf returns the status with the provisioned size of the volumes. That has a scan of its
// own, which is repeated much sooner than the one for losses.
func (s *Server) statusOf(ctx context.Context, f *health.Facts) *health.Status {
	status := health.Compute(f)
	v := s.block.Load()
	if v == nil || f.Names["volumes"] == 0 || f.Volumes.Unknown {
		return status
	}
	state := fmt.Sprint(f.Names["volumes"])
	found := s.sizes.get(ctx, state, func(ctx context.Context) (health.VolumeLosses, bool, error) {
		bytes, err := v.Provisioned(ctx)
		return health.VolumeLosses{Provisioned: bytes}, false, err
	})
	status.Space.Provisioned = found.Provisioned
	return status
}
