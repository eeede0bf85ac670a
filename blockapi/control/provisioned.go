package control

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Provisioned returns the sum of the sizes of all volumes outside the recycle bin, in bytes.
func (s *Service) Provisioned(ctx context.Context) (bytes uint64, _ error) {
	for v, err := range s.Volumes(ctx, Operator, machine.VolumeActive, catalog.VolumeID{}) {
		if err != nil {
			return 0, err
		}
		bytes += uint64(v.provisioned()) << 30
	}
	return bytes, nil
}

// withinQuota is withinQuotaOf for an account and for the cluster, whose quota is that of
// [Operator]. The cluster's lease is taken last, so that no account holds it while it waits.
func (s *Service) withinQuota(ctx context.Context, owner string, size uint32, volume subject, change func(context.Context) error) error {
	inCluster := func(ctx context.Context) error { return s.withinQuotaOf(ctx, Operator, size, volume, change) }
	if owner == Operator {
		return inCluster(ctx)
	}
	return s.withinQuotaOf(ctx, owner, size, volume, inCluster)
}

func overProvisioned(limitGiB, gib int64) error {
	return &store.Error{
		Op: "provision volume", Kind: store.KindTooLarge, Reason: machine.ReasonQuota,
		Err:  fmt.Errorf("max_provisioned_percent allows %d GiB of volumes in the cluster, and it would have %d", limitGiB, gib),
		Hint: "delete a volume, add disks, or raise the setting",
	}
}
