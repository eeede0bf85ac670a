package console

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"
)

func TestDeletionsFollowConditions(t *testing.T) {
	c := start(t, oneNode...)
	b := c.root.newBucket(t, "home")
	for _, key := range []string{"f/a", "f/z"} {
		require.NoError(t, failure(c.sdk().PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("home"), Key: &key})))
	}
	careful := c.root.userWith(t, "careful", statement("Allow", "*", "s3:*"),
		`{"Effect": "Deny", "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::home/f/z", "Condition": {"Null": {"s3:if-match": "true"}}}`)
	careful.refuses(t, "Nothing was changed", b.on("delete", "", "f/"))
	require.Equal(t, []string{"f/a", "f/z"}, c.keys(t, "home"))

	byFolder := c.root.userWith(t, "by-folder", statement("Allow", "arn:aws:s3:::home/f/*", "s3:GetObject", "s3:DeleteObject"),
		`{"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "*", "Condition": {"StringEquals": {"s3:prefix": ["", "f/"], "s3:delimiter": "/"}}}`)
	byFolder.act(t, b.on("delete", "f/", "a"))
	require.Equal(t, []string{"f/z"}, c.keys(t, "home"))
}
