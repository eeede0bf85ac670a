package offsite

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/restore"
	"github.com/cairn-storage/cairn/node/offsite/target"
	"github.com/cairn-storage/cairn/node/pki"
)

func inDir(t *testing.T) target.Location { return target.Location{URL: t.TempDir()} }

func TestClusterComesBackInAnotherShape(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	old := newCluster(t, oneNode, inDir(t))
	old.rootKeys = must(rootkey.Parse(strings.Repeat("ab", 32)))(t)
	old.start().populate()
	old.putMultipart("photos", "film")
	before := old.point()
	want := old.everything()
	oldToken := must(old.cell.Live()[0].Token(time.Hour))(t)
	later := must(old.admin.CreateVolume(ctx, client.CreateVolumeRequest{SizeGiB: 1}))(t)
	kit := old.destroy()
	require.Equal(t, old.rootKeys.Names(), kit.RootKeys)

	c := toRestore(t, sixNodes, kit, newest)
	c.rootKeys, c.offsite = old.rootKeys, old.offsite
	c.start()
	require.Zero(t, c.restored.Faults)
	require.Equal(t, want, c.everything())
	check := must(c.admin.CheckRestore(ctx, nil))(t)
	require.Empty(t, check.Dangling)
	require.Empty(t, check.Impaired)
	for _, n := range c.cell.Live() {
		require.Error(t, must(pki.ParseToken(oldToken))(t).Verify(n.SigningKey(), time.Now()), "the old key lets nobody in")
	}

	require.Empty(t, must(c.admin.BackgroundJobs(ctx))(t).Jobs, "nothing runs before the acceptance")
	_, err := c.admin.RunOffsite(ctx, nil)
	require.ErrorContains(t, err, "not accepted")
	require.NoError(t, c.admin.AcceptRestore(ctx))
	c.await("the jobs to start", func(s *client.OffsiteStatus) bool { return s.Newest != nil })

	// It is a cluster like any other, and has its own backup.
	require.Greater(t, must(c.admin.CreateVolume(ctx, client.CreateVolumeRequest{SizeGiB: 1}))(t).ID, later.ID)
	c.put("photos", "new", content("new", 200*kib))
	c.moveAway("photos", "g", 2)
	require.NoError(t, c.attach("db").Write(content("new", 5000), 5*mib+100, false))
	require.NoError(t, c.mount("home").write(machine.Root, "new", content("new", 50*kib)))
	after := c.point()
	want = c.everything()
	_, err = (&restore.Order{Kit: kit}).Find(ctx)
	require.ErrorContains(t, err, "another cluster", "the old kit does not choose between the two")
	_, err = (&restore.Order{Kit: kit, OffsiteSelection: at(after)}).Find(ctx)
	require.ErrorContains(t, err, "a key of its own")
	withOldKey := must((&restore.Order{Kit: kit}).Archive(ctx))(t)
	withOldKey.Folder = after.Folder
	_, err = withOldKey.Point(ctx, archive.PointID(after.ID))
	require.NotNil(t, archive.DamageOf(err), "the old kit decrypts nothing new")

	third := toRestore(t, oneNode, c.destroy(), newest)
	third.rootKeys, third.offsite = old.rootKeys, old.offsite
	require.Equal(t, want, third.start().everything())
	require.Zero(t, third.verifyAll(at(before)).Faults+third.verifyAll(at(after)).Faults, "a cluster reads the points of all its ancestors")
}

func TestOneThingComesBack(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c := newCluster(t, oneNode, inDir(t)).start()
	c.populate()
	c.putMultipart("photos", "film")
	p := c.point()
	want, small := c.everything(), c.objects("photos", "small/")
	c.put("photos", "small/0001", nil)
	require.NoError(t, c.admin.DeleteVolume(ctx, "db", client.DeleteVolumeOptions{Force: true}))
	require.NoError(t, c.admin.DeleteFilesystem(ctx, "home", client.DeleteFilesystemOptions{Force: true}))
	_, err := c.restoreOne(c.point(), "volume", "db", "", "none")
	require.ErrorContains(t, err, "has no volume")
	later := c.point()
	orphans := must(c.admin.OffsiteContents(ctx, later.ID))(t).Volumes
	require.Len(t, orphans, 1)
	must(c.restoreOne(later, "volume", orphans[0], "", "orphan"))(t)
	require.Equal(t, want["db@monday"], c.volume("orphan"))
	has := must(c.admin.OffsiteContents(ctx, p.ID))(t)
	require.Equal(t, []string{"photos", "db", "home"}, slices.Concat(has.Buckets, has.Volumes, has.Filesystems))

	describe := map[string]func(string) state{"volume": c.volume, "filesystem": c.files, "bucket": func(b string) state { return c.objects(b, "") }}
	for i, x := range []struct {
		kind, name, part string
		want             state
	}{
		{"bucket", "photos", "", want["photos"]},
		{"bucket", "photos", "small/", small},
		{"volume", "db", "", want["db"]},
		{"volume", "db", "monday", want["db@monday"]},
		{"filesystem", "home", "", want["home"]},
		{"filesystem", "home", "/ann", state{"thesis": want["home"]["ann/thesis"]}},
		{"filesystem", "home", "/note", state{"note": want["home"]["note"]}},
		{"filesystem", "home", "/.snapshots/monday", want["home@monday"]},
	} {
		name := fmt.Sprint("copy-", i)
		_, err := c.restoreOne(p, x.kind, x.name, "absent", name)
		require.ErrorContains(t, err, "has no")
		require.Empty(t, must(c.restoreOne(p, x.kind, x.name, x.part, name))(t).Damaged)
		require.Equal(t, x.want, describe[x.kind](name), "%s %s", x.name, x.part)
		_, err = c.restoreOne(p, x.kind, x.name, x.part, name)
		require.ErrorContains(t, err, "already exists")
	}
}

func TestOnlyChangesAreSent(t *testing.T) {
	t.Parallel()
	c := newCluster(t, oneNode, inDir(t)).start()
	c.createBucket("data")
	c.putMany("data", "inline/", 150, 4000)
	c.put("data", "large", content(0, 2*mib))
	require.Greater(t, c.point().SentBytes, int64(2*mib))
	for round, event := range []func(){
		func() {},
		func() { c.stop(); c.start() }, // the replicas forget what has changed
		func() {},
	} {
		c.put("data", fmt.Sprintf("inline/%04d", round), nil)
		c.put("data", fmt.Sprintf("inline/%04d", 100+round), content(round, 10))
		c.put("data", fmt.Sprint("new", round), content(round, 300*kib))
		event()
		require.Less(t, c.point().SentBytes, int64(450*kib))
	}
	want := c.objects("data", "")
	require.Equal(t, want, toRestore(t, oneNode, c.destroy(), newest).start().objects("data", ""))
}

func TestTagLeavesResourcesOut(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c := newCluster(t, oneNode, inDir(t)).start()
	c.createBucket("cache")
	tags := &types.Tagging{TagSet: []types.Tag{{Key: new("cairn-offsite"), Value: new("exclude")}}}
	must(c.s3.PutBucketTagging(ctx, &s3.PutBucketTaggingInput{Bucket: new("cache"), Tagging: tags}))(t)
	c.put("cache", "large", content(0, mib))
	for _, name := range []string{"scratch", "parent"} {
		must(c.admin.CreateVolume(ctx, client.CreateVolumeRequest{Name: name, SizeGiB: 1, Tags: map[string]string{"cairn-offsite": "exclude"}}))(t)
	}
	must(c.admin.CreateVolume(ctx, client.CreateVolumeRequest{Name: "clone", From: "parent"}))(t)
	without := c.point()
	require.Equal(t, []string{"bucket cache", "volume scratch"}, without.Excluded, "a clone needs its parent")
	require.Less(t, without.SentBytes, int64(mib))
	_, err := c.restoreOne(without, "bucket", "cache", "", "copy")
	require.ErrorContains(t, err, "excluded")

	must(c.s3.DeleteBucketTagging(ctx, &s3.DeleteBucketTaggingInput{Bucket: new("cache")}))(t)
	must(c.restoreOne(c.point(), "bucket", "cache", "", "copy"))(t)
	require.Equal(t, c.objects("cache", ""), c.objects("copy", ""))

	c.await("no warning", func(s *client.OffsiteStatus) bool { return s.Excluded == 1 && len(s.Dropped) == 0 })
	must(c.s3.PutBucketTagging(ctx, &s3.PutBucketTaggingInput{Bucket: new("cache"), Tagging: tags}))(t)
	c.point()
	last := c.point()
	c.await("a lasting warning", func(s *client.OffsiteStatus) bool {
		return s.Newest.ID == last.ID && slices.Equal(s.Dropped, []string{"bucket cache"})
	})
	require.NoError(t, c.admin.ForgetOffsiteExclusions(ctx))
	last = c.point()
	c.await("its end", func(s *client.OffsiteStatus) bool {
		return s.Newest.ID == last.ID && s.Excluded == 2 && len(s.Dropped) == 0
	})

	back := toRestore(t, oneNode, c.destroy(), at(without)).start()
	require.Empty(t, must(back.s3.ListBuckets(ctx, nil))(t).Buckets)
	require.Len(t, must(back.admin.ListVolumes(ctx))(t), 2)
	must(back.admin.CreateVolume(ctx, client.CreateVolumeRequest{Name: "scratch", SizeGiB: 1}))(t)
}

func TestBandwidthIsLimited(t *testing.T) {
	t.Parallel()
	c := newCluster(t, oneNode, inDir(t))
	c.offsite.Bandwidth = "1MiB"
	c.start().createBucket("data")
	c.put("data", "large", content(0, 1200*kib))
	began := time.Now()
	c.point()
	require.Greater(t, time.Since(began), time.Second)
	began = time.Now()
	c.verifyAll(newest)
	require.Greater(t, time.Since(began), time.Second)
}

// TestStoredPointsRestore keeps the promise that every release restores the points of earlier ones.
// With UPDATE_OFFSITE_FIXTURE=NAME it first adds testdata/NAME. Never change one that was released.
func TestStoredPointsRestore(t *testing.T) {
	t.Parallel()
	type fixture struct {
		Kit  client.OffsiteKit
		Want map[string]state
	}
	if name := os.Getenv("UPDATE_OFFSITE_FIXTURE"); name != "" {
		old := newCluster(t, oneNode, inDir(t)).start()
		c := toRestore(t, oneNode, old.destroy(), newest) // so that it has a backup key
		c.offsite = old.offsite
		c.offsite.Target = t.TempDir()
		require.NoError(t, c.start().admin.AcceptRestore(t.Context()))
		c.populate()
		c.point()
		c.put("photos", "small/0003", nil)
		c.point()
		f := fixture{Want: c.everything(), Kit: c.destroy()}
		require.NoError(t, os.CopyFS("testdata/"+name, os.DirFS(f.Kit.Target)))
		f.Kit.Target = name
		require.NoError(t, os.WriteFile("testdata/"+name+".json", must(json.MarshalIndent(f, "", " "))(t), 0o644))
	}
	files := must(filepath.Glob("testdata/*.json"))(t)
	require.NotEmpty(t, files)
	for _, file := range files {
		var f fixture
		require.NoError(t, json.Unmarshal(must(os.ReadFile(file))(t), &f))
		f.Kit.Target = must(filepath.Abs("testdata/" + f.Kit.Target))(t)
		c := toRestore(t, oneNode, f.Kit, newest).start()
		require.Zero(t, c.restored.Faults)
		require.Equal(t, f.Want, c.everything())
	}
}
