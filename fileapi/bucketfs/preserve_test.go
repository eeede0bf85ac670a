package bucketfs

import (
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// properties returns all that S3 reports about an object, except its content and the mount's metadata.
func (e *env) properties(key string) []any {
	h, err := e.s3.HeadObject(ctx, &s3.HeadObjectInput{Bucket: aws.String(bucket), Key: &key})
	require.NoError(e.t, err)
	tags, err := e.s3.GetObjectTagging(ctx, &s3.GetObjectTaggingInput{Bucket: aws.String(bucket), Key: &key})
	require.NoError(e.t, err)
	acl, err := e.s3.GetObjectAcl(ctx, &s3.GetObjectAclInput{Bucket: aws.String(bucket), Key: &key})
	require.NoError(e.t, err)
	return []any{
		h.ServerSideEncryption, h.SSEKMSKeyId, h.BucketKeyEnabled, h.StorageClass, h.ExpiresString, h.WebsiteRedirectLocation,
		h.ContentType, h.CacheControl, h.ContentDisposition, h.ContentEncoding, h.ContentLanguage, h.Metadata["color"],
		tags.TagSet, acl.Grants,
	}
}

func (e *env) allowACLs() {
	_, err := e.s3.DeletePublicAccessBlock(ctx, &s3.DeletePublicAccessBlockInput{Bucket: aws.String(bucket)})
	require.NoError(e.t, err)
	_, err = e.s3.DeleteBucketOwnershipControls(ctx, &s3.DeleteBucketOwnershipControlsInput{Bucket: aws.String(bucket)})
	require.NoError(e.t, err)
}

func TestRewritesKeepProperties(t *testing.T) {
	chmod := func(e *env, ino machine.Ino) {
		_, err := e.fs.SetAttr(ctx, &machine.SetAttr{Ino: ino, Set: machine.SetMode, Mode: 0o600})
		require.NoError(e.t, err)
	}
	rename := func(e *env, dir machine.Ino, from, to string) {
		_, err := e.fs.Rename(ctx, &machine.Rename{Dir: dir, Name: from, ToDir: dir, ToName: to})
		require.NoError(e.t, err)
	}
	write := func(e *env, ino machine.Ino, off int64) {
		f, err := e.fs.Open(ctx, &root, ino, syscall.O_RDWR)
		require.NoError(e.t, err)
		e.write(f, "more", off)
		require.NoError(e.t, f.Close())
	}
	for name, c := range map[string]struct {
		key    string
		change func(e *env, dir, file machine.Ino)
	}{
		"chmod":            {"d/f.txt", func(e *env, _, f machine.Ino) { chmod(e, f) }},
		"append":           {"d/f.txt", func(e *env, _, f machine.Ino) { write(e, f, -1) }},
		"write in parts":   {"d/f.txt", func(e *env, _, f machine.Ino) { write(e, f, putSize) }},
		"rename":           {"d/g.txt", func(e *env, d, _ machine.Ino) { rename(e, d, "f.txt", "g.txt") }},
		"rename in parts":  {"d/g.txt", func(e *env, d, _ machine.Ino) { e.fs.copySize = 5 << 20; rename(e, d, "f.txt", "g.txt") }},
		"rename directory": {"e/f.txt", func(e *env, _, _ machine.Ino) { rename(e, machine.Root, "d", "e") }},
		"one after another": {"d/g.txt", func(e *env, d, f machine.Ino) {
			write(e, f, -1)
			rename(e, d, "f.txt", "g.txt")
			chmod(e, f)
			write(e, f, -1)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.allowACLs()
			content := "secret"
			if name == "rename in parts" {
				content = strings.Repeat("x", 5<<20+1)
			}
			_, err := e.s3.PutObject(ctx, &s3.PutObjectInput{
				Bucket: aws.String(bucket), Key: aws.String("d/f.txt"), Body: strings.NewReader(content),
				ServerSideEncryption: types.ServerSideEncryptionAwsKms, BucketKeyEnabled: aws.Bool(true),
				StorageClass: types.StorageClassStandardIa, ACL: types.ObjectCannedACLPublicRead,
				Tagging: aws.String("a=b%20c%2Bd&e="), WebsiteRedirectLocation: aws.String("/other"),
				ContentType: aws.String("binary/octet-stream"), CacheControl: aws.String("no-store"),
				ContentDisposition: aws.String("inline"), ContentLanguage: aws.String("de"), Metadata: map[string]string{"color": "red"},
			}, s3.WithAPIOptions(smithyhttp.SetHeaderValue("Expires", "0")))
			require.NoError(t, err)
			want := e.properties("d/f.txt")
			require.Equal(t, types.ServerSideEncryptionAwsKms, want[0])

			dir := e.lookup(e.fs, machine.Root, "d").Ino
			c.change(e, dir, e.lookup(e.fs, dir, "f.txt").Ino)
			require.Equal(t, want, e.properties(c.key))
		})
	}
}

func TestRewriteFailsIfTagsCannotBeRead(t *testing.T) {
	e := newEnv(t)
	e.put("f", "old")
	status := http.StatusInternalServerError
	e.front = func(w http.ResponseWriter, r *http.Request, gateway http.Handler) {
		if r.URL.Query().Has("tagging") {
			w.WriteHeader(status)
			return
		}
		gateway.ServeHTTP(w, r)
	}
	e.fs.cfg.Client = s3.New(e.s3.Options(), func(o *s3.Options) { o.Retryer, o.RetryMaxAttempts = aws.NopRetryer{}, 0 })
	f := e.create(e.fs, "f")
	e.write(f, "new", 0)
	require.Error(t, f.Sync(ctx))
	require.Equal(t, "old", e.get("f"))

	status = http.StatusNotImplemented // a store without tags has none to lose
	require.NoError(t, f.Close())
	require.Equal(t, "new", e.get("f"))
}
