package s3api

import (
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/replication"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// ofReplicas are the operations that can be those of a replica, and whether they must name a
// version. Package authz has the actions s3:Replicate… that they need then.
var ofReplicas = map[string]bool{
	"PutObject": false, "DeleteObject": false,
	"CreateMultipartUpload": false, "UploadPart": false, "CompleteMultipartUpload": false, "AbortMultipartUpload": false,
	"PutObjectTagging": true, "PutObjectAcl": true, "PutObjectRetention": true, "PutObjectLegalHold": true,
}

// readOrigin reads the header of a replica's write. Such a write can only add a version or change
// the one that it names: s3:ReplicateDelete must not remove anything for good.
func (q *request) readOrigin() error {
	values := q.r.Header[replication.OriginHeader]
	if values == nil {
		return nil
	}
	o, err := replication.ParseOrigin(values[0])
	if err != nil {
		return err
	}
	named, offered := ofReplicas[q.op.name]
	if id, has := q.query.Lookup("versionId"); !offered || has != named || named && id != o.Version.String() {
		return invalidRequest("This request is not a valid replication request.")
	}
	q.origin = &o
	return nil
}

// refuseSecondReplica spares a source the parts of a version that is here already.
func (q *request) refuseSecondReplica() error {
	if q.origin == nil {
		return nil
	}
	_, err := q.g.objects.Get(q.ctx(), q.ns, q.key, machine.Window{Of: q.origin.Version})
	switch {
	case err == nil:
		return s3err.Msg(s3err.PreconditionFailed, "The version already exists.")
	case store.Is(err, store.KindNotFound):
		return nil
	}
	return err
}
