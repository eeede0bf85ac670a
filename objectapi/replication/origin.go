package replication

import (
	"fmt"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// Cairn's extension of S3.
const (
	// OriginHeader makes a write that of a replica. It has the version's id, its time and the
	// revisions of its tags, ACL, retention and legal hold, the times in Unix milliseconds.
	OriginHeader = "X-Amz-Cairn-Replica"
	// SupportHeader, in the answer to GetBucketVersioning, says that a store understands it.
	SupportHeader = "X-Cairn-Replicas"

	originForm = "%s %d %d %d %d %d"
)

func formatOrigin(o machine.Origin) string {
	return fmt.Sprintf(originForm, o.Version, o.Modified, o.Revised.Tags, o.Revised.ACL, o.Revised.Retention, o.Revised.Hold)
}

// ParseOrigin reads the value of [OriginHeader]. The error is an [s3err.Error].
func ParseOrigin(s string) (o machine.Origin, err error) {
	var id string
	r := &o.Revised
	if _, err = fmt.Sscanf(s, originForm, &id, &o.Modified, &r.Tags, &r.ACL, &r.Retention, &r.Hold); err == nil {
		o.Version, err = machine.ParseVersionID(id)
	}
	if err != nil || o.Version == machine.NullVersion || formatOrigin(o) != s || min(o.Modified, r.Tags, r.ACL, r.Retention, r.Hold) < 0 {
		return o, s3err.Msg(s3err.InvalidArgument, "The header does not describe a version.").With("ArgumentName", "x-amz-cairn-replica")
	}
	return o, nil
}
