package authz

import (
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/objectapi/sse"
)

// askAsPlainRead decides a replication's read that [GetForReplication] did not allow. Unless that action
// is denied explicitly, s3:GetObjectVersion takes its place for an object without a KMS key.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/replication-config-for-kms-objects.html
func (q *Question) askAsPlainRead() Answer {
	if q.verdict.Decision == policy.Deny {
		return Denied
	}
	rec := fact(q, q.Facts.Object)
	if rec != nil {
		info, err := sse.Describe(rec.Encryption)
		if err != nil || info.Mode == sse.KMS {
			return Denied
		}
	}
	q.asked.Action, q.asked.Granted = actions[GetObject].versioned, policy.Silent
	return q.askIAM()
}
