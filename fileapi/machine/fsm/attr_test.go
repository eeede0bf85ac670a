package fsm

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// list makes the attribute of an ACL: tag, permissions, id.
func list3(entries ...[3]uint32) []byte {
	b := binary.LittleEndian.AppendUint32(nil, machine.ACLVersion)
	for _, e := range entries {
		b = binary.LittleEndian.AppendUint16(b, uint16(e[0]))
		b = binary.LittleEndian.AppendUint16(b, uint16(e[1]))
		b = binary.LittleEndian.AppendUint32(b, e[2])
	}
	return b
}

const none = machine.ACLNobody

// testACL gives user 3 all, group 7 to read, others nothing; the mask takes the
// right to write from both.
func testACL() []byte {
	return list3([3]uint32{1, 7, none}, [3]uint32{2, 7, 3}, [3]uint32{4, 0, none}, [3]uint32{8, 6, 7}, [3]uint32{16, 5, none}, [3]uint32{32, 0, none})
}

func (e *env) setACL(n machine.Ino, who machine.Caller, name string, value []byte) error {
	_, err := e.c.SetXattr(ctx, &machine.SetXattr{Caller: who, Ino: n, Name: name, Value: value})
	return err
}

func TestAccessList(t *testing.T) {
	e := newEnv(t)
	m, err := e.c.Make(ctx, &machine.Make{Caller: e.as(1), Dir: machine.Root, Name: "f", Type: machine.TypeFile, Mode: 0o640})
	require.NoError(t, err)
	requireFails(t, e.setACL(m.Ino, e.as(3), machine.XattrAccess, testACL()), store.KindDenied, machine.ReasonOwner)
	require.NoError(t, e.setACL(m.Ino, e.as(1), machine.XattrAccess, testACL()))
	require.Equal(t, uint16(0o750), e.attr(m.Ino).Mode, "the group's bits are the mask")
	for _, x := range []struct {
		name string
		who  machine.Caller
		may  machine.Access
	}{
		{"superuser", e.as(0), machine.MayRead | machine.MayWrite | machine.MayExec},
		{"owner", e.as(1), machine.MayRead | machine.MayWrite | machine.MayExec},
		{"named user, masked", e.as(3), machine.MayRead | machine.MayExec},
		{"named group, masked", e.as(4, 7), machine.MayRead},
		{"own group", e.as(4, 1), 0},
		{"own and named group", e.as(4, 1, 7), machine.MayRead},
		{"other", e.as(9), 0},
	} {
		for _, want := range []machine.Access{machine.MayRead, machine.MayWrite, machine.MayExec, machine.MayRead | machine.MayExec} {
			_, err := e.c.Access(ctx, &x.who, m.Ino, want)
			if want&^x.may == 0 {
				require.NoError(t, err, "%s %d", x.name, want)
			} else {
				requireFails(t, err, store.KindDenied, machine.ReasonAccess)
			}
		}
	}

	// A new mode changes the mask, and so what named users may.
	_, err = e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(1), Ino: m.Ino, Set: machine.SetMode, Mode: 0o770})
	require.NoError(t, err)
	who := e.as(3)
	_, err = e.c.Access(ctx, &who, m.Ino, machine.MayWrite)
	require.NoError(t, err)

	require.NoError(t, e.setACL(m.Ino, e.as(1), machine.XattrAccess, list3([3]uint32{1, 6, none}, [3]uint32{4, 4, none}, [3]uint32{32, 4, none})))
	require.Equal(t, uint16(0o644), e.attr(m.Ino).Mode)
	_, err = e.c.Xattr(ctx, &who, m.Ino, machine.XattrAccess)
	requireFails(t, err, store.KindNotFound, machine.ReasonXattr)
}

func TestDefaultList(t *testing.T) {
	e := newEnv(t)
	d := e.make(machine.Root, "d", machine.TypeDir, 0o777)
	requireFails(t, e.setACL(e.file("f"), e.as(0), machine.XattrDefault, testACL()), store.KindDenied, machine.ReasonAccess)
	require.NoError(t, e.setACL(d, e.as(0), machine.XattrDefault, testACL()))
	f, err := e.c.Make(ctx, &machine.Make{Caller: e.as(1), Dir: d, Name: "f", Type: machine.TypeFile, Mode: 0o666, Umask: 0o077})
	require.NoError(t, err)
	require.Equal(t, uint16(0o640), f.Mode, "what is asked for, less what the list denies; no umask")
	who := e.as(3)
	_, err = e.c.Access(ctx, &who, f.Ino, machine.MayRead)
	require.NoError(t, err)
	_, err = e.c.Access(ctx, &who, f.Ino, machine.MayExec)
	requireFails(t, err, store.KindDenied, machine.ReasonAccess)
	sub := e.make(d, "sub", machine.TypeDir, 0o777)
	got, err := e.c.Xattr(ctx, &who, sub, machine.XattrDefault)
	require.NoError(t, err)
	require.Equal(t, testACL(), got)
	_, err = e.c.SetXattr(ctx, &machine.SetXattr{Caller: e.as(0), Ino: d, Name: machine.XattrDefault, Remove: true})
	require.NoError(t, err)
	require.Equal(t, uint16(0o600), e.attr(e.make(d, "g", machine.TypeFile, 0o600)).Mode)
	require.NoError(t, e.remove(d, "f", false))
	e.audit()
}

func TestDamagedLists(t *testing.T) {
	for name, b := range map[string][]byte{
		"empty":     nil,
		"version":   append([]byte{1}, testACL()[1:]...),
		"cut":       testACL()[:11],
		"no owner":  list3([3]uint32{4, 7, none}, [3]uint32{32, 7, none}),
		"no mask":   list3([3]uint32{1, 7, none}, [3]uint32{2, 7, 3}, [3]uint32{4, 7, none}, [3]uint32{32, 7, none}),
		"disorder":  list3([3]uint32{4, 7, none}, [3]uint32{1, 7, none}, [3]uint32{32, 7, none}),
		"twice":     list3([3]uint32{1, 7, none}, [3]uint32{1, 7, none}, [3]uint32{4, 7, none}, [3]uint32{32, 7, none}),
		"bits":      list3([3]uint32{1, 8, none}, [3]uint32{4, 7, none}, [3]uint32{32, 7, none}),
		"other tag": list3([3]uint32{1, 7, none}, [3]uint32{4, 7, none}, [3]uint32{32, 7, none}, [3]uint32{64, 7, none}),
	} {
		_, err := machine.ParseACL(b)
		require.Error(t, err, name)
	}
}

func TestXattrs(t *testing.T) {
	e := newEnv(t)
	n := e.file("f")
	set := func(who machine.Caller, name, value string, create, replace bool) error {
		_, err := e.c.SetXattr(ctx, &machine.SetXattr{Caller: who, Ino: n, Name: name, Value: []byte(value), Create: create, Replace: replace})
		return err
	}
	who := e.as(5)
	requireFails(t, set(who, "user.a", "1", false, true), store.KindNotFound, machine.ReasonXattr)
	require.NoError(t, set(who, "user.a", "1", true, false))
	requireFails(t, set(who, "user.a", "2", true, false), store.KindExists, machine.ReasonExists)
	require.NoError(t, set(who, "user.a", "2", false, true))
	require.NoError(t, set(who, "user.empty", "", false, false))
	requireFails(t, set(who, "trusted.a", "1", false, false), store.KindDenied, machine.ReasonOwner)
	requireFails(t, set(who, "system.a", "1", false, false), store.KindInvalid, machine.ReasonSupport)
	requireFails(t, set(who, "plain", "1", false, false), store.KindInvalid, machine.ReasonSupport)
	requireFails(t, set(who, "user.big", string(make([]byte, machine.MaxXattr+1)), false, false), store.KindTooLarge, machine.ReasonXattrSize)
	require.NoError(t, set(e.as(0), "trusted.a", "1", false, false))
	l, err := e.c.Xattrs(ctx, &who, n)
	require.NoError(t, err)
	require.Equal(t, []machine.Xattr{{Name: "user.a", Value: []byte("2")}, {Name: "user.empty", Value: nil}}, l.List)
	for i := range 3 {
		require.NoError(t, set(who, "user."+string(rune('p'+i)), string(make([]byte, machine.MaxXattr)), false, false))
	}
	requireFails(t, set(who, "user.z", string(make([]byte, machine.MaxXattr)), false, false), store.KindNoSpace, machine.ReasonXattrSpace)
	_, err = e.c.SetXattr(ctx, &machine.SetXattr{Caller: who, Ino: n, Name: "user.a", Remove: true})
	require.NoError(t, err)
	_, err = e.c.Xattr(ctx, &who, n, "user.a")
	requireFails(t, err, store.KindNotFound, machine.ReasonXattr)
	link := e.make(machine.Root, "l", machine.TypeSymlink, 0)
	_, err = e.c.SetXattr(ctx, &machine.SetXattr{Caller: who, Ino: link, Name: "user.a", Value: []byte("1")})
	requireFails(t, err, store.KindDenied, machine.ReasonOwner)
	require.NoError(t, e.remove(machine.Root, "f", false))
	e.inspect(func(v view) error {
		return v.walk(machine.ColXattr, n, nil, func(suffix, _ []byte) (bool, error) {
			t.Errorf("%s outlives its inode", suffix)
			return false, nil
		})
	})
}

// Set-id bits do not survive a change by others of what they give power to.
func TestSetIDBits(t *testing.T) {
	e := newEnv(t)
	made, err := e.c.Make(ctx, &machine.Make{Caller: e.as(1), Dir: machine.Root, Name: "f", Type: machine.TypeFile, Mode: 0o777})
	require.NoError(t, err)
	n := made.Ino
	data := []machine.Slice{{Data: []byte("#!")}}
	for name, x := range map[string]struct {
		f    func() error
		keep uint16
	}{
		"write": {func() error {
			_, err := e.c.Write(ctx, &machine.Write{Caller: e.as(1), Ino: n, Slices: data})
			return err
		}, 0},
		"write by the superuser": {func() error {
			_, err := e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: n, Slices: data})
			return err
		}, machine.ModeSetUID | machine.ModeSetGID},
		"truncate": {func() error {
			_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(2), Ino: n, Set: machine.SetSize})
			return err
		}, 0},
		"chown by the superuser": {func() error {
			_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: n, Set: machine.SetGID, GID: 1})
			return err
		}, 0},
		"times": {func() error {
			_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(2), Ino: n, Set: machine.SetMtimeNow})
			return err
		}, machine.ModeSetUID | machine.ModeSetGID},
	} {
		_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(1), Ino: n, Set: machine.SetMode, Mode: 0o6777})
		require.NoError(t, err)
		require.NoError(t, x.f(), name)
		require.Equal(t, x.keep|0o777, e.attr(n).Mode, name)
	}
}

func TestTimes(t *testing.T) {
	e := newEnv(t)
	made, err := e.c.Make(ctx, &machine.Make{Caller: e.as(1), Dir: machine.Root, Name: "f", Type: machine.TypeFile, Mode: 0o602})
	require.NoError(t, err)
	a, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(1), Ino: made.Ino, Set: machine.SetAtime | machine.SetMtime, Atime: -1, Mtime: 123456789})
	require.NoError(t, err)
	require.Equal(t, []int64{-1, 123456789}, []int64{a.Atime, a.Mtime})
	require.Greater(t, a.Ctime, made.Ctime)
	require.Equal(t, a, e.attr(made.Ino))
	_, err = e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(2), Ino: made.Ino, Set: machine.SetMtime, Mtime: 1})
	requireFails(t, err, store.KindDenied, machine.ReasonOwner)
	_, err = e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(2), Ino: made.Ino, Set: machine.SetMtimeNow | machine.SetAtimeNow})
	require.NoError(t, err, "who may write may touch")
	_, err = e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: made.Ino, Set: machine.SetMode, Mode: 0o600})
	require.NoError(t, err)
	_, err = e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(2), Ino: made.Ino, Set: machine.SetMtimeNow})
	requireFails(t, err, store.KindDenied, machine.ReasonAccess)
	_, err = e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(2), Ino: made.Ino, Set: machine.SetSize})
	requireFails(t, err, store.KindDenied, machine.ReasonAccess)
	_, err = e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(2), Ino: made.Ino, Set: machine.SetSize, Opened: true})
	require.NoError(t, err, "it was opened when that was allowed")
}
