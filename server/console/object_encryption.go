package console

import (
	"cmp"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// algorithmOfCopy returns the encryption that a copy of head to this object asks for, or "" for the
// bucket's default. It names SSE-S3, as policies often demand, unless the default is a KMS key.
func (o object) algorithmOfCopy(head *s3.HeadObjectOutput) types.ServerSideEncryption {
	if head.SSEKMSKeyId != nil || head.ServerSideEncryption == "" {
		return head.ServerSideEncryption
	}
	b, err := o.inspect(o.bucket)
	return when(err == nil && !b.Exposed() && !b.DefaultsToKMS, head.ServerSideEncryption)
}

// bucketKeyOf returns the header with which a copy of head keeps the form of its KMS encryption
// context: with a bucket key, that names the bucket and not the object.
func bucketKeyOf(head *s3.HeadObjectOutput) *bool {
	return when(head.SSEKMSKeyId != nil, new(aws.ToBool(head.BucketKeyEnabled)))
}

// encryptionFlags gives a copy of head to this object its encryption, for the AWS CLI.
func (o object) encryptionFlags(head *s3.HeadObjectOutput) []string {
	flags := flag("--server-side-encryption", o.algorithmOfCopy(head))
	if head.SSEKMSKeyId == nil {
		return flags
	}
	bucketKey := cmp.Or(when(aws.ToBool(head.BucketKeyEnabled), "--bucket-key-enabled"), "--no-bucket-key-enabled")
	return append(flags, "--ssekms-key-id", *head.SSEKMSKeyId, bucketKey)
}

// unlessRekeyed runs a command only if the object still has the KMS key of head, or still has none.
// A new key changes neither the ETag nor the time, so no condition of a copy notices it.
func (o object) unlessRekeyed(head *s3.HeadObjectOutput, command string) string {
	key := cmp.Or(aws.ToString(head.SSEKMSKeyId), "null")
	same := sh("aws s3api head-object", o.flags(), "--query", "SSEKMSKeyId", "--output", "json") + " | " + sh("grep -F", key)
	return allOf(ifAny([]string{same}, ":", "echo 'Stopped: an original has another KMS key now, or cannot be read.' >&2; false"), command)
}
