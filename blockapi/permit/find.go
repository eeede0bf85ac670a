package permit

import (
	"context"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/store"
)

// Find returns the volume or snapshot that has an ARN, whosever it is. Errors:
// [store.KindInvalid], [store.KindNotFound].
func Find(ctx context.Context, volumes *control.Service, region, arn string) (r Resource, err error) {
	_, name, _ := strings.Cut(arn, "/")
	if id, err := catalog.ParseVolumeID(name); err == nil {
		v, err := volumes.Volume(ctx, control.Operator, id)
		if err != nil {
			return r, err
		}
		r = Volume(region, v)
	} else if id, err := catalog.ParseSnapshotID(name); err == nil {
		s, err := volumes.Snapshot(ctx, control.Operator, id)
		if err != nil {
			return r, err
		}
		sharing, err := volumes.PublicSharing(ctx, s.Owner)
		if err != nil {
			return r, err
		}
		s.Public = s.Public && sharing != control.SharingBlocked
		r = Snapshot(region, s)
	}
	if r.ARN != arn {
		return Resource{}, &store.Error{
			Op: "find resource", Kind: store.KindInvalid, Resource: fmt.Sprintf("%.120q", arn),
			Hint: "write arn:aws:ec2:" + region + ":ACCOUNT:volume/ID or " + SnapshotARN(region, "ID"),
		}
	}
	return r, nil
}
