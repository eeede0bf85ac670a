package s3api

import (
	"errors"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// MFA Delete.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/MultiFactorAuthenticationDelete.html

// requireMFA refuses a request that is not that of the owner's root with a good code. A code is
// good once, so it is checked once a request.
func (q *request) requireMFA() error {
	if q.mfa {
		return nil
	}
	serial, code, ok := strings.Cut(q.header("X-Amz-Mfa"), " ")
	if !ok || q.who == nil || q.who.CanonicalID != q.b.Owner || q.who.Principal != nil {
		return s3err.Msg(s3err.AccessDenied, "Mfa Authentication must be used for this request, by the root of the account that owns the bucket")
	}
	err := q.g.iam.CheckCode(q.ctx(), q.who.Identity, serial, strings.TrimSpace(code), q.g.now())
	if e, ok := errors.AsType[*store.Error](err); ok && e.Kind == store.KindDenied {
		return s3err.Msg(s3err.AccessDenied, "Access Denied: "+e.Hint)
	}
	q.mfa = err == nil
	return err
}

// guardVersions refuses to delete versions without the code that the bucket may want for it.
func (q *request) guardVersions() error {
	if on, err := q.b.MFADelete(); !on {
		return err
	}
	return q.requireMFA()
}

// checkMFADelete guards a change of versioning, in which MFA Delete stays as it is unless v
// names it.
func (q *request) checkMFADelete(now *bucket.Bucket, v *bucket.VersioningConfig) error {
	on, err := now.MFADelete()
	if on && v.MfaDelete == "" {
		v.MfaDelete = bucket.Enabled
	}
	switch {
	case err != nil || !on && v.MfaDelete != bucket.Enabled:
		return err
	case v.MfaDelete == bucket.Enabled && now.Has(bucket.FieldLifecycle):
		return s3err.Msg(s3err.InvalidBucketState, "A bucket with a lifecycle configuration cannot have MFA Delete. Delete that first.")
	}
	return q.requireMFA()
}
