package console

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyThoseWhoCanCreateAreOfferedIt(t *testing.T) {
	c := start(t, oneNode...)
	c.root.act(t, "/new/bucket", "name", "mine")
	lists := statement("Allow", "*", "iam:ListUsers", "ec2:DescribeVolumes", "elasticfilesystem:DescribeFileSystems")

	one := c.root.userWith(t, "one", lists,
		statement("Allow", "arn:aws:s3:::mine", "s3:*"), statement("Allow", "arn:aws:s3:::mine/*", "s3:*"),
		statement("Allow", "arn:aws:iam::*:role/*", "iam:*"),
		statement("Allow", "arn:aws:ec2:*:*:volume/vol-1", "ec2:*"),
		statement("Allow", "arn:aws:elasticfilesystem:*:*:file-system/fs-1", "elasticfilesystem:*"))
	many := c.root.userWith(t, "many", lists,
		statement("Allow", "arn:aws:s3:::${aws:username}-*", "s3:*"),
		statement("Allow", "arn:aws:iam::*:user/guest-*", "iam:*"),
		statement("Allow", "arn:aws:ec2:*:*:volume/*", "ec2:*"),
		statement("Allow", "arn:aws:elasticfilesystem:*:*:*", "elasticfilesystem:*"))
	for path, button := range map[string]string{
		"/buckets": "Create a bucket", "/access/users": "Create a user", "/volumes": "Create a volume", "/filesystems": "Create a filesystem",
	} {
		assert.NotContains(t, one.see(t, path).text(), button)
		assert.Contains(t, many.see(t, path).text(), button)
	}
	buckets := many.see(t, "/buckets").text()
	assert.Contains(t, buckets, "names match many-*")
	assert.NotContains(t, buckets, "name no bucket")

	first := c.root.userWith(t, "first", statement("Allow", "arn:aws:s3:::planned", "s3:*"))
	assert.Contains(t, first.see(t, "/buckets").text(), "Create a bucket")
	first.act(t, "/new/bucket", "name", "planned")
	assert.NotContains(t, first.see(t, "/buckets").text(), "Create a bucket")
}
