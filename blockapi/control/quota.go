package control

import (
	"context"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// quotaLease is how long the changes of an account wait for a process that died in one.
const quotaLease = time.Minute

// subject returns the volume that a change is about, if it exists already.
type subject func(context.Context) (catalog.VolumeID, error)

func itself(id catalog.VolumeID) subject {
	return func(context.Context) (catalog.VolumeID, error) { return id, nil }
}

// withinQuotaOf carries out a change that leaves a volume with a size in GiB, or refuses it
// with [machine.ReasonQuota]. Volumes count with their whole size, whatever is written, unless
// they are in the recycle bin.
//
// Nothing keeps a sum that could go wrong: what an account has is counted from the rows each
// time, under a lease that lets one change at a time through in the whole cluster. A change
// has half the lease's time. So an account gets beyond its quota only if a command takes
// effect more than the other half after its caller gave up, or if clocks differ by as much.
func (s *Service) withinQuotaOf(ctx context.Context, owner string, size uint32, volume subject, change func(context.Context) error) error {
	var quota iam.Quota
	if s.quota != nil {
		var err error
		if quota, err = s.quota(ctx, owner); err != nil {
			return err
		}
	}
	if quota.Volumes == 0 && quota.VolumeBytes == 0 {
		return change(ctx)
	}
	// What is refused anyway shall cost the root group no write.
	if err := s.fits(ctx, owner, quota, size, volume); err != nil {
		return err
	}
	lease, err := s.catalog.Lease(ctx, owner, "quota/"+owner, quotaLease, s.now)
	if err != nil {
		return err
	}
	// A client that hangs up must not leave the outcome open, and the lease taken.
	held, cancel := context.WithTimeout(context.WithoutCancel(ctx), lease.Until.Sub(s.now())-quotaLease/2)
	defer cancel()
	if err = s.fits(held, owner, quota, size, volume); err == nil {
		if err = change(held); err != nil && (held.Err() != nil || store.Is(err, store.KindTimeout)) {
			return err // it may yet take effect: the lease runs out by itself
		}
	}
	ctx, cancel = undoing(ctx)
	defer cancel()
	if err := s.catalog.Release(ctx, lease); err != nil {
		s.log.Warn("cannot release the account's volume lease; its volumes can be changed again within a minute", "owner", owner, "err", err)
	}
	return err
}

// fits refuses a volume of a size for which the account's others leave no room.
func (s *Service) fits(ctx context.Context, owner string, quota iam.Quota, size uint32, volume subject) error {
	id, err := volume(ctx)
	if err != nil {
		return err
	}
	volumes, gib, exists := int64(1), int64(size), false
	for v, err := range s.Volumes(ctx, owner, machine.VolumeActive, catalog.VolumeID{}) {
		switch {
		case err != nil:
			return err
		case v.ID == id && owner == Operator && size <= v.provisioned():
			return nil // a retry, and the cluster's limit moves with its free space
		case v.ID == id:
			exists = true
		default:
			volumes, gib = volumes+1, gib+int64(v.provisioned())
		}
	}
	switch {
	case quota.Volumes != 0 && volumes > quota.Volumes && !exists:
		return beyondQuota("the account's quota is %d volumes, and it has %d", quota.Volumes, volumes-1)
	case owner == Operator && gib > quota.VolumeBytes>>30:
		return overProvisioned(quota.VolumeBytes>>30, gib)
	case quota.VolumeBytes != 0 && gib > quota.VolumeBytes>>30:
		return beyondQuota("the account's quota is %d GiB of volumes, and it would have %d", quota.VolumeBytes>>30, gib)
	}
	return nil
}

func beyondQuota(format string, args ...any) error {
	return &store.Error{
		Op: "provision volume", Kind: store.KindTooLarge, Reason: machine.ReasonQuota, Err: fmt.Errorf(format, args...),
		Hint: "delete a volume, or ask the operator for a larger quota",
	}
}

// provisioned returns the size that a volume has or is about to have, in GiB.
func (v *Volume) provisioned() uint32 {
	if v.Modification.Running() {
		return max(v.Size, v.Modification.Target.Size)
	}
	return v.Size
}
