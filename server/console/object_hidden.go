package console

import (
	"encoding/base64"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

// HEAD leaves out an object's KMS encryption context, and the tags and locks that the user may not
// read. Actions must respect them all the same, so they read the object's record. No page shows it.

func (o object) record() (*machine.Record, error) {
	b, err := o.inspect(o.bucket)
	if err != nil {
		return nil, err
	}
	return o.inspector().Record(o.ctx, b, o.key, o.version)
}

// encryptionContext returns the KMS encryption context of the object that head describes, in the form
// of its header. A copy must have it too, because policies can depend on it.
func (o object) encryptionContext(head *s3.HeadObjectOutput) (string, error) {
	if head.SSEKMSKeyId == nil {
		return "", nil
	}
	record, err := o.record()
	if err != nil {
		return "", err
	}
	if record.ETag() != strings.Trim(aws.ToString(head.ETag), `"`) {
		return "", conflict("%s has just been replaced. Try again.", o.key)
	}
	info, err := sse.Describe(record.Encryption)
	return base64.StdEncoding.EncodeToString([]byte(info.Context)), err
}

// tags returns the object's tags. It needs the permission to read them only if there are any.
func (o object) tags() ([]types.Tag, error) {
	record, err := o.record()
	if err != nil || len(record.Tags) == 0 {
		return nil, err
	}
	if err := o.needs("s3:GetObjectTagging"); err != nil {
		return nil, err
	}
	out, err := o.S3.GetObjectTagging(o.ctx, &s3.GetObjectTaggingInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version)})
	if err != nil {
		return nil, err
	}
	return out.TagSet, nil
}

// checkUnlocked fails if the object is under retention or a legal hold. It says so only to a user who
// may read that.
func (o object) checkUnlocked(subject, consequence string) error {
	b, err := o.inspect(o.bucket)
	if err != nil || !b.Lockable {
		return err
	}
	record, err := o.inspector().Record(o.ctx, b, o.key, o.version)
	if store.Is(err, store.KindNotFound) { // or it is a delete marker
		return nil
	}
	now := clustertime.Now()
	if err != nil || !record.Locked(store.TimeOf(now)) {
		return err
	}
	head, err := o.head()
	if err == nil && (head.ObjectLockLegalHoldStatus == "ON" || aws.ToTime(head.ObjectLockRetainUntilDate).After(now)) {
		return conflict("%s is under retention or a legal hold. %s", subject, consequence)
	}
	return conflict("%s has a protection that a policy hides from you. %s", subject, consequence)
}
