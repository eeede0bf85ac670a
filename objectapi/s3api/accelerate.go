package s3api

import (
	"strings"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// acceleration says whether a bucket answers at BUCKET.s3-accelerate.DOMAIN. That name is as
// fast as whatever the operator lets it lead through.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/transfer-acceleration.html
type acceleration struct{ Status string }

const accelerateRoot = "AccelerateConfiguration"

var accelerateSetting = setting[acceleration]{
	Setting: bucket.Setting[acceleration]{Field: bucket.FieldAccelerate, Parse: parseAcceleration},
	root:    accelerateRoot,
	check: func(_ *request, now *bucket.Bucket, _ *acceleration) error {
		if strings.Contains(now.Name, ".") {
			return invalidRequest("S3 Transfer Acceleration is not supported for buckets with periods (.) in their names")
		}
		return nil
	},
}

func parseAcceleration(doc []byte) (*acceleration, error) {
	a := new(acceleration)
	if err := s3xml.Unmarshal(doc, accelerateRoot, a); err != nil {
		return nil, err
	}
	if a.Status != "Enabled" && a.Status != "Suspended" {
		return nil, s3err.New(s3err.MalformedXML)
	}
	return a, nil
}

// checkAccelerated refuses what the endpoint of acceleration does not take.
func (q *request) checkAccelerated() error {
	if !validBucketName(q.bucket) {
		return s3err.New(s3err.InvalidBucketName)
	}
	if q.op.name == "CreateBucket" || q.op.name == "DeleteBucket" {
		return invalidRequest("S3 Transfer Acceleration does not support %s", q.op.name)
	}
	b, err := q.g.buckets.Lookup(q.ctx(), q.bucket)
	if err != nil {
		return err
	}
	switch a, err := accelerateSetting.Of(b); {
	case err != nil:
		return err
	case a == nil:
		return invalidRequest("S3 Transfer Acceleration is not configured on this bucket")
	case a.Status != "Enabled":
		return invalidRequest("S3 Transfer Acceleration is disabled on this bucket")
	}
	return nil
}
