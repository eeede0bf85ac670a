package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/store"
)

func TestCommandsThatNeedV3(t *testing.T) {
	for op := range commands.Kinds {
		var want version.Cluster
		switch op {
		case opMakeUnnamed, opLinkUnnamed, opKeepAlive, opDivide, opReserveIn, opSurvey, opTidy, opConclude:
			want = version.V3
		case opProtect, opTouch, opUpgradeRemovals, opRestoreName, opCopyDirectory:
			want = version.V4
		}
		require.Equal(t, want, New().Requires(message(op, samples[op])), commands.Kinds[op].Name)
	}
	require.Zero(t, New().Requires(nil))
}

func (e *env) unnamed(dir Ino, data string) Ino {
	a, err := e.c.MakeUnnamed(ctx, &MakeUnnamed{Caller: e.as(7), Dir: dir, Mode: 0o666, Umask: 0o022})
	require.NoError(e.t, err)
	require.Equal(e.t, []uint32{0, 7, 0o644}, []uint32{a.Links, a.UID, uint32(a.Mode)})
	_, err = e.c.Write(ctx, &Write{Caller: e.as(7), Ino: a.Ino, Slices: []Slice{{Data: []byte(data)}}})
	require.NoError(e.t, err)
	return a.Ino
}

func (e *env) linkUnnamed(n, dir Ino, name string) error {
	_, err := e.c.LinkUnnamed(ctx, &Link{Caller: e.as(7), Ino: n, Dir: dir, Name: name})
	return err
}

func TestUnnamedFileIsFreedOrLinked(t *testing.T) {
	e := newEnv(t)
	require.NoError(t, e.c.SetTrash(ctx, &SetTrash{MaxTrash}))
	dir := e.make(Root, "dir", TypeDir, 0o777)
	before := e.attr(dir)
	closed, abandoned, linked, late := e.unnamed(dir, "a"), e.unnamed(dir, "b"), e.unnamed(dir, "c"), e.unnamed(dir, "d")
	require.Equal(t, before, e.attr(dir))
	require.Zero(t, e.reap())
	e.audit()

	require.NoError(t, e.linkUnnamed(linked, dir, "one"))
	requireFails(t, e.linkUnnamed(closed, dir, "one"), store.KindExists, ReasonExists)
	require.NoError(t, e.linkUnnamed(linked, Root, "two"))
	require.EqualValues(t, 2, e.attr(linked).Links)
	_, err := e.c.Announce(ctx, &Announce{Session: e.first, Closed: []Ino{closed, linked}})
	require.NoError(t, err)
	require.Equal(t, 1, e.reap())

	// The mount's session ends, and it links a file before that is freed.
	require.NoError(t, e.c.CloseSession(ctx, &CloseSession{e.first}))
	e.first = e.session("host")
	_, err = e.c.Reap(ctx)
	require.NoError(t, err)
	require.NoError(t, e.linkUnnamed(late, dir, "late"))
	require.Equal(t, 1, e.reap())
	requireFails(t, e.linkUnnamed(abandoned, dir, "gone"), store.KindNotFound, ReasonStale)
	require.Equal(t, []string{"one", "late"}, e.names(dir))

	require.NoError(t, e.remove(dir, "late", false))
	requireFails(t, e.linkUnnamed(late, dir, "from the trash"), store.KindNotFound, ReasonName)
	e.audit()
}

func TestUnnamedFileObeysPermissionsAndQuotas(t *testing.T) {
	e := newEnv(t)
	private, small := e.make(Root, "private", TypeDir, 0o755), e.make(Root, "small", TypeDir, 0o777)
	_, err := e.c.MakeUnnamed(ctx, &MakeUnnamed{Caller: e.as(7), Dir: private})
	requireFails(t, err, store.KindDenied, ReasonAccess)

	require.NoError(t, e.c.SetLimit(ctx, &SetLimit{small, Usage{Bytes: 3}}))
	require.NoError(t, e.c.SetUserLimit(ctx, &SetUserLimit{7, Usage{Bytes: 5, Inodes: 1}}))
	n := e.unnamed(small, "four")
	requireFails(t, e.linkUnnamed(n, private, "f"), store.KindDenied, ReasonAccess)
	requireFails(t, e.linkUnnamed(n, small, "f"), store.KindNoSpace, ReasonQuota)
	_, err = e.c.Write(ctx, &Write{Caller: e.as(7), Ino: n, Append: true, Slices: []Slice{{Data: []byte("more")}}})
	requireFails(t, err, store.KindNoSpace, ReasonQuota)
	_, err = e.c.MakeUnnamed(ctx, &MakeUnnamed{Caller: e.as(7), Dir: Root})
	requireFails(t, err, store.KindNoSpace, ReasonQuota)
	require.NoError(t, e.linkUnnamed(n, Root, "f"))
	e.audit()
}
