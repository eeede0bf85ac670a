package fsm

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func (e *env) unnamed(dir machine.Ino, data string) machine.Ino {
	a, err := e.c.MakeUnnamed(ctx, &machine.MakeUnnamed{Caller: e.as(7), Dir: dir, Mode: 0o666, Umask: 0o022})
	require.NoError(e.t, err)
	require.Equal(e.t, []uint32{0, 7, 0o644}, []uint32{a.Links, a.UID, uint32(a.Mode)})
	_, err = e.c.Write(ctx, &machine.Write{Caller: e.as(7), Ino: a.Ino, Slices: []machine.Slice{{Data: []byte(data)}}})
	require.NoError(e.t, err)
	return a.Ino
}

func (e *env) linkUnnamed(n, dir machine.Ino, name string) error {
	_, err := e.c.LinkUnnamed(ctx, &machine.Link{Caller: e.as(7), Ino: n, Dir: dir, Name: name})
	return err
}

func TestUnnamedFileIsFreedOrLinked(t *testing.T) {
	e := newEnv(t)
	require.NoError(t, e.c.SetTrash(ctx, &machine.SetTrash{Keep: machine.MaxTrash}))
	dir := e.make(machine.Root, "dir", machine.TypeDir, 0o777)
	before := e.attr(dir)
	closed, abandoned, linked, late := e.unnamed(dir, "a"), e.unnamed(dir, "b"), e.unnamed(dir, "c"), e.unnamed(dir, "d")
	require.Equal(t, before, e.attr(dir))
	require.Zero(t, e.reap())
	e.audit()

	require.NoError(t, e.linkUnnamed(linked, dir, "one"))
	requireFails(t, e.linkUnnamed(closed, dir, "one"), store.KindExists, machine.ReasonExists)
	require.NoError(t, e.linkUnnamed(linked, machine.Root, "two"))
	require.EqualValues(t, 2, e.attr(linked).Links)
	_, err := e.c.Announce(ctx, &machine.Announce{Session: e.first, Closed: []machine.Ino{closed, linked}})
	require.NoError(t, err)
	require.Equal(t, 1, e.reap())

	// The mount's session ends, and it links a file before that is freed.
	require.NoError(t, e.c.CloseSession(ctx, &machine.CloseSession{Session: e.first}))
	e.first = e.session("host")
	_, err = e.c.Reap(ctx)
	require.NoError(t, err)
	require.NoError(t, e.linkUnnamed(late, dir, "late"))
	require.Equal(t, 1, e.reap())
	requireFails(t, e.linkUnnamed(abandoned, dir, "gone"), store.KindNotFound, machine.ReasonStale)
	require.Equal(t, []string{"one", "late"}, e.names(dir))

	require.NoError(t, e.remove(dir, "late", false))
	requireFails(t, e.linkUnnamed(late, dir, "from the trash"), store.KindNotFound, machine.ReasonName)
	e.audit()
}

func TestUnnamedFileObeysPermissionsAndQuotas(t *testing.T) {
	e := newEnv(t)
	private, small := e.make(machine.Root, "private", machine.TypeDir, 0o755), e.make(machine.Root, "small", machine.TypeDir, 0o777)
	_, err := e.c.MakeUnnamed(ctx, &machine.MakeUnnamed{Caller: e.as(7), Dir: private})
	requireFails(t, err, store.KindDenied, machine.ReasonAccess)

	require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: small, Limit: machine.Usage{Bytes: 3}}))
	require.NoError(t, e.c.SetUserLimit(ctx, &machine.SetUserLimit{UID: 7, Limit: machine.Usage{Bytes: 5, Inodes: 1}}))
	n := e.unnamed(small, "four")
	requireFails(t, e.linkUnnamed(n, private, "f"), store.KindDenied, machine.ReasonAccess)
	requireFails(t, e.linkUnnamed(n, small, "f"), store.KindNoSpace, machine.ReasonQuota)
	_, err = e.c.Write(ctx, &machine.Write{Caller: e.as(7), Ino: n, Append: true, Slices: []machine.Slice{{Data: []byte("more")}}})
	requireFails(t, err, store.KindNoSpace, machine.ReasonQuota)
	_, err = e.c.MakeUnnamed(ctx, &machine.MakeUnnamed{Caller: e.as(7), Dir: machine.Root})
	requireFails(t, err, store.KindNoSpace, machine.ReasonQuota)
	require.NoError(t, e.linkUnnamed(n, machine.Root, "f"))
	e.audit()
}
