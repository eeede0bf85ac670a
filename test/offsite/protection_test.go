package offsite

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
)

func TestACopyIsProtectedLikeItsOriginal(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c := newCluster(t, oneNode, inDir(t)).start()
	partner := iam.AccountID(must(c.admin.CreateAccount(ctx, "partner"))(t).CanonicalID)
	denying := func(action, resource string) string {
		return fmt.Sprintf(`{"Statement": [{"Effect": "Allow", "Principal": {"AWS": %q}, "Action": %q, "Resource": "*"},
			{"Effect": "Deny", "Principal": "*", "Action": %[2]q, "Resource": %q}]}`, partner, action, resource)
	}
	deny := func(pattern string) {
		must(c.s3.PutBucketPolicy(ctx, &s3.PutBucketPolicyInput{Bucket: new("data"), Policy: new(denying("s3:GetObject", "arn:aws:s3:::"+pattern))}))(t)
	}
	c.createBucket("data")
	keys := []string{"then", "now", "open"}
	for _, key := range keys {
		c.put("data", key, content(key, 10))
	}
	deny("data/then")
	tags := []types.Tag{{Key: new("team"), Value: new("hr")}}
	must(c.s3.PutBucketTagging(ctx, &s3.PutBucketTaggingInput{Bucket: new("data"), Tagging: &types.Tagging{TagSet: tags}}))(t)
	must(c.admin.CreateVolume(ctx, client.CreateVolumeRequest{Name: "db", SizeGiB: 1, Tags: map[string]string{"team": "hr", "csi.cairn-storage.github.io/origin": "x"}}))(t)
	must(c.admin.CreateFilesystem(ctx, client.CreateFilesystemRequest{Name: "home"}))(t)
	files := catalog.New(c.cell.Store(), slog.New(slog.DiscardHandler))
	home := must(files.Find(ctx, "home"))(t)
	require.NoError(t, files.Change(ctx, home, func(s *catalog.Settings) error {
		s.Tags = []catalog.Tag{{Key: "team", Value: "hr"}}
		s.Policy = &iam.ResourcePolicy{Text: denying("elasticfilesystem:ClientMount", home.ARN("us-east-1"))}
		return nil
	}))
	tree := c.mount("home")
	ann := tree.mkdir("ann")
	require.NoError(t, tree.write(ann, "tax", content(0, 10)))
	must(tree.Make(ctx, &machine.Make{Dir: ann, Name: "docs", Type: machine.TypeDir, Mode: 0o755}))(t)
	p := c.point()
	for _, name := range []string{"tax", "docs"} {
		must(c.restoreOne(p, "filesystem", "home", "/ann/"+name, name))(t)
		require.EqualValues(t, 0o700, must(c.mount(name).Attr(ctx, machine.Root))(t).Mode, "/ann kept others out")
	}

	readable := func(name string) []string {
		require.NotEmpty(t, must(c.restoreOne(p, "bucket", "data", "", name))(t).Notes)
		return slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
			_, _, err := c.get(name, key, nil)
			return err != nil
		})
	}
	deny("da*/now")
	require.Equal(t, []string{"open"}, readable("copy"))
	require.NotContains(t, *must(c.s3.GetBucketPolicy(ctx, &s3.GetBucketPolicyInput{Bucket: new("copy")}))(t).Policy, "Allow")
	require.Equal(t, tags, must(c.s3.GetBucketTagging(ctx, &s3.GetBucketTaggingInput{Bucket: new("copy")}))(t).TagSet)
	deny("*ata/now")
	require.Empty(t, readable("closed"), "the pattern cannot be renamed")
	must(c.s3.DeleteBucketPolicy(ctx, &s3.DeleteBucketPolicyInput{Bucket: new("closed")}))(t)

	require.NoError(t, c.admin.DeleteVolume(ctx, "db", client.DeleteVolumeOptions{Force: true}))
	must(c.restoreOne(p, "volume", "db", "", "copy"))(t)
	volumes := must(c.admin.ListVolumes(ctx))(t)
	volumes = slices.DeleteFunc(volumes, func(v client.Volume) bool { return v.Name != "copy" })
	require.Equal(t, map[string]string{"team": "hr"}, volumes[0].Tags)

	must(c.restoreOne(p, "filesystem", "home", "", "copy"))(t)
	settings := must(must(files.Find(ctx, "copy"))(t).Settings())(t)
	require.Equal(t, []catalog.Tag{{Key: "team", Value: "hr"}}, settings.Tags)
	require.JSONEq(t, `{"Version": "2008-10-17", "Statement": [
		{"Effect": "Deny", "Principal": "*", "Action": "elasticfilesystem:ClientMount", "Resource": ["*"]}]}`, settings.Policy.Text)
}
