package s3api

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

func (e *env) bucketKey(name string) (*bucket.Bucket, sse.Status) {
	b, err := e.gateway.buckets.Read(e.t.Context(), name)
	require.NoError(e.t, err)
	status, err := sse.StatusOf(b)
	require.NoError(e.t, err)
	return b, status
}

func TestRotationRewrapsEveryVersionAndWritesNoData(t *testing.T) {
	e := newEnv(t)
	ctx := t.Context()
	e.succeeds(put, "/"+e.bucket("b-1")+"?versioning", []byte("<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"))
	targets := map[string]sseMode{}
	for _, m := range sseModes {
		h, _ := e.succeeds(put, "/b-1/k", pattern(70_000), m.write...)
		targets["/b-1/k?versionId="+h.Get(versionHeader)] = m
	}
	e.succeeds(remove, "/b-1/k", nil)
	b, _ := e.bucketKey("b-1")
	rows, err := e.gateway.rowsOf(b, machine.Cause{})
	require.NoError(t, err)
	for i := range machine.MaxPage { // so that the versions of k are on the second page
		key := fmt.Sprint("a", i)
		o, err := e.gateway.keys.Generate(ctx, b, key, sse.Choice{Info: sse.Info{Mode: sse.S3}})
		require.NoError(t, err)
		_, err = rows.Put(ctx, b.NS(), key, &machine.Put{Meta: machine.Meta{Encryption: o.Envelope}})
		require.NoError(t, err)
	}
	e.faults.set(func(f *faults) { f.put = unavailable })

	b, err = e.gateway.keys.Rotate(ctx, b)
	require.NoError(t, err)
	require.Eventually(t, func() bool { _, s := e.bucketKey("b-1"); return !s.Rewrapping }, time.Minute, 5*time.Millisecond)

	_, status := e.bucketKey("b-1")
	require.EqualValues(t, 2, status.Version)
	for _, prefix := range []string{"a", "k"} {
		page, err := rows.ListVersions(ctx, b.NS(), machine.ListVersions{List: machine.List{Prefix: prefix, Max: machine.MaxPage}})
		require.NoError(t, err)
		for _, v := range page.Entries {
			require.False(t, status.Behind(v.Encryption), v.Key)
			require.True(t, v.Marker || sse.Status{Version: 3}.Behind(v.Encryption))
		}
	}
	for target, m := range targets {
		_, text := e.succeeds(get, target, nil, m.read...)
		require.True(t, text == string(pattern(70_000)), m.name)
	}
}

func TestRewrappingKeepsAnObjectThatWasReplacedMeanwhile(t *testing.T) {
	e := newEnv(t)
	e.put(e.bucket("b-1"), "k", []byte("old"))
	listed := e.located("b-1", "k")
	e.put("b-1", "k", []byte("new"))
	b, _ := e.bucketKey("b-1")
	_, err := e.gateway.keys.Rotate(t.Context(), b)
	require.NoError(t, err)
	b, status := e.bucketKey("b-1")
	require.NoError(t, e.gateway.rewrapVersion(t.Context(), e.gateway.objects, b, status, "k", &listed.Record))
	require.False(t, status.Behind(e.located("b-1", "k").Encryption))
	require.Equal(t, "new", string(e.get("b-1", "k")))
}

// A recovery loses a rotation. The old object must still be readable, and the new one must say why it is not.
func TestNoObjectIsRewrappedUnderAVersionThatCanBeLost(t *testing.T) {
	var replicated atomic.Bool
	var waits, era atomic.Int32
	e := newEnv(t, func(c *Config) {
		c.Keys.Follow(func() store.Era { return store.Era(era.Load()) }, func(context.Context) error {
			defer waits.Add(1)
			if replicated.Load() {
				return nil
			}
			return unavailable()
		})
	})
	ctx, keys := t.Context(), e.gateway.keys
	e.put(e.bucket("b-1"), "old", []byte("old"))
	before, _ := e.bucketKey("b-1")
	b, err := keys.Rotate(ctx, before)
	require.NoError(t, err)
	require.Eventually(t, func() bool { return waits.Load() > 0 }, time.Minute, 5*time.Millisecond)
	e.put("b-1", "new", []byte("new"))

	era.Store(1)
	_, err = keys.Buckets().Update(ctx, b, func(_ *bucket.Bucket, docs *bucket.Docs) error {
		docs[bucket.FieldKeys] = before.Doc(bucket.FieldKeys)
		return nil
	})
	require.NoError(t, err)
	require.Equal(t, "old", string(e.get("b-1", "old")))
	resp, text := e.raw(get, "/b-1/new", nil)
	require.Equal(t, 403, resp.StatusCode)
	require.Contains(t, text, "lost in a recovery")

	b, err = keys.Rotate(ctx, b)
	require.NoError(t, err)
	replicated.Store(true)
	require.Eventually(t, func() bool { _, s := e.bucketKey("b-1"); return !s.Rewrapping }, time.Minute, 5*time.Millisecond)
	_, status := e.bucketKey("b-1")
	require.False(t, status.Behind(e.located("b-1", "old").Encryption))
	require.Equal(t, "old", string(e.get("b-1", "old")))
}

func TestErasureEndsEveryModeAndLeavesTheBucketUsable(t *testing.T) {
	e := newEnv(t)
	b, _ := e.bucketKey(e.bucket("b-1"))
	for _, m := range sseModes {
		e.succeeds(put, "/b-1/"+m.name, []byte("x"), m.write...)
	}
	_, doc := e.succeeds(post, "/b-1/k?uploads", nil)
	_, err := e.gateway.keys.Erase(t.Context(), b)
	require.NoError(t, err)
	for _, m := range sseModes {
		e.failsWith("403 AccessDenied", get, "/b-1/"+m.name, "", m.read...)
		e.succeeds(remove, "/b-1/"+m.name, nil)
	}
	e.failsWith("403 AccessDenied", put, "/b-1/k?partNumber=1&uploadId="+element(doc, "UploadId"), "x")
	e.put("b-1", "k", []byte("new"))
	require.Equal(t, "new", string(e.get("b-1", "k")))
}
