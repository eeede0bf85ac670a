package filebucket_test

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/server/filebucket"
	"github.com/cairn-storage/cairn/store"
)

func TestDeleteKeepsAFileWhoseMetadataChanged(t *testing.T) {
	e := newEnv(t)
	e.put("x", "x")
	d, err := (&filebucket.Directory{FS: e.ns, Dir: e.dir, By: machine.By{UID: 1000, GID: 1000}}).Encode()
	require.NoError(t, err)
	b, _, err := filebucket.New(e.mem, guard.New(e.mem, e.iam, "us-east-1", time.Now, slog.New(slog.DiscardHandler))).OpenDirectory(d)
	require.NoError(t, err)
	obj, err := b.Get(t.Context(), 0, "x", objects.Window{})
	require.NoError(t, err)
	a, err := e.fs.Lookup(t.Context(), &alice, e.dir, "x")
	require.NoError(t, err)
	_, err = e.rows.SetXattr(t.Context(), &machine.SetXattr{Caller: machine.Caller{Session: 1}, Ino: a.Ino, Name: "user.x-amz-meta-place", Value: []byte("Rome")})
	require.NoError(t, err)
	_, err = b.Delete(t.Context(), 0, "x", objects.Removal{Stamp: obj.Stamp(), Cond: objects.Cond{ETag: obj.ETag(), Modified: &obj.Modified}})
	require.Equal(t, objects.ReasonChanged, store.ReasonOf(err))

	obj, err = b.Get(t.Context(), 0, "x", objects.Window{})
	require.NoError(t, err)
	done, err := b.Delete(t.Context(), 0, "x", objects.Removal{Stamp: obj.Stamp()})
	require.NoError(t, err)
	require.True(t, done.Existed)
}
