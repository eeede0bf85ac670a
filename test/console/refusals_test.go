package console

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestHiddenLocksAreRespected(t *testing.T) {
	c := start(t, oneNode...)
	require.NoError(t, failure(c.sdk().CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: new("locked"), ObjectLockEnabledForBucket: new(true)})))
	b := place{c.root, "/buckets/locked"}
	narrow := c.root.userWith(t, "narrow", statement("Allow", "*", "s3:*"), statement("Deny", "*", "s3:GetObjectLegalHold", "s3:GetObjectRetention"))
	for folder, request := range map[string]s3.PutObjectInput{
		"held/":     {ObjectLockLegalHoldStatus: "ON"},
		"retained/": {ObjectLockMode: "GOVERNANCE", ObjectLockRetainUntilDate: new(time.Now().Add(time.Hour))},
	} {
		request.Bucket = new("locked")
		request.Key = new(folder + "z")
		require.NoError(t, failure(c.sdk().PutObject(t.Context(), &request)))
		b.write(t, folder+"a", "free")
		for u, reason := range map[*user]string{c.root: "retention or a legal hold", narrow: "a policy hides"} {
			u.refuses(t, "Nothing was changed.*"+reason, b.on("rename", "", folder), "name", "new")
			u.refuses(t, "Nothing was changed.*"+reason, at(b.path+"/folder/delete", "prefix", folder), "versions", "on")
		}
	}
	assert.Equal(t, []string{"held/a", "held/z", "retained/a", "retained/z"}, c.keys(t, "locked"))
	narrow.act(t, b.on("rename", "held/", "a"), "name", "b")
}
