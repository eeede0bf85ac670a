package s3api

import (
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
	"github.com/cairn-storage/cairn/objectapi/sse"
)

var encryptionSetting = setting[sse.Config]{
	Setting: sse.Setting, root: sse.Root, absent: s3err.EncryptionConfigurationNotFound,
	check: func(q *request, _ *bucket.Bucket, c *sse.Config) error {
		err := q.refuseInDirectory("Default encryption")
		if err == nil && c.KeyID != "" {
			_, err = q.g.keys.Resolve(q.ctx(), q.b, c.KeyID)
		}
		return err
	},
}

// getBucketEncryption answers GetBucketEncryption. A bucket that was given no configuration has
// that of SSE-S3, unless its objects are stored plain.
func (q *request) getBucketEncryption() error {
	err := encryptionSetting.get(q)
	if err == nil || toS3(err).Code != s3err.EncryptionConfigurationNotFound || q.g.plain || q.home != nil {
		return err
	}
	doc, err := s3xml.Marshal(sse.Root, sse.Default())
	if err != nil {
		return err
	}
	return q.replyElement(doc)
}
