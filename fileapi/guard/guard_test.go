package guard

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// world is a filesystem of alice's with the directories /a and /b, which belong to users 1000
// and 2000, a file /b/secret, and access points.
type world struct {
	iamtest.World
	t      *testing.T
	alice  *iam.Identity
	store  *memstore.Store
	files  *catalog.Catalog
	guard  *Guard
	fs     *catalog.Filesystem
	inside *machine.Client // of who runs the cluster
	super  machine.Caller
	client uint64
	secret machine.Ino
}

const region = "us-east-1"

func origin() *iam.Origin { return &iam.Origin{Time: time.Now(), Address: "10.0.0.1", Secure: true} }

func newWorld(t *testing.T, points ...catalog.AccessPoint) *world {
	st, log := memstore.New(fsm.New()), slog.New(slog.DiscardHandler)
	w := &world{t: t, store: st, files: catalog.New(st, log), World: iamtest.World{T: t, Names: st, IAM: iam.New(st, [32]byte{1})}}
	w.guard, w.alice = New(st, w.IAM, region, time.Now, log), w.Identity(w.Root("alice"))
	var err error
	w.fs, _, err = w.files.Create(t.Context(), "home", w.alice.CanonicalID, &catalog.Settings{AccessPoints: points})
	require.NoError(t, err)
	w.inside = w.files.Rows(w.fs)
	w.super = machine.Caller{Session: w.session(w.inside)}
	w.make(w.inside, machine.Root, "a", 1000)
	w.secret = w.make(w.inside, w.make(w.inside, machine.Root, "b", 2000), "secret", 2000)
	return w
}

func (w *world) session(c *machine.Client) machine.SessionID {
	o, err := c.OpenSession(w.t.Context(), &machine.OpenSession{Lease: machine.MaxLease})
	require.NoError(w.t, err)
	return o.Session
}

// make makes a directory, or a file below /b, of a user's alone.
func (w *world) make(c *machine.Client, dir machine.Ino, name string, uid uint32) machine.Ino {
	x := &machine.Make{Caller: w.super, Dir: dir, Name: name, Type: machine.TypeDir, Mode: 0o700}
	if dir != machine.Root {
		x.Type = machine.TypeFile
	}
	m, err := c.Make(w.t.Context(), x)
	require.NoError(w.t, err)
	_, err = c.SetAttr(w.t.Context(), &machine.SetAttr{Caller: w.super, Ino: m.Ino, Set: machine.SetUID, UID: uid})
	require.NoError(w.t, err)
	return m.Ino
}

// mount is a mount by alice, as a node serves it.
func (w *world) mount(accessPoint string) (*machine.Client, *Mount) {
	_, m, err := w.guard.Enter(w.t.Context(), w.alice, origin(), "home", accessPoint)
	require.NoError(w.t, err)
	w.client++
	m.Client = w.client
	return machine.NewClient(&node{w.store, w.guard, m}, w.fs.NS), m
}

// node passes on what a mount sends.
type node struct {
	store.Rows
	guard *Guard
	mount *Mount
}

func (n *node) Do(ctx context.Context, fs store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	cmd, err := n.guard.Command(ctx, n.mount, cmd)
	if err != nil {
		return nil, err
	}
	return n.Rows.Do(ctx, fs, key, cmd, placed...)
}

func (n *node) Ask(ctx context.Context, fs store.NS, key, query []byte) ([]byte, error) {
	query, answered, err := n.guard.Query(ctx, n.mount, query)
	if err != nil {
		return nil, err
	}
	reply, err := n.Rows.Ask(ctx, fs, key, query)
	if err == nil {
		err = answered(reply)
	}
	return reply, err
}

func reason(t *testing.T, want string, err error) {
	t.Helper()
	require.Equal(t, want, store.ReasonOf(err), "%v", err)
}

var toA = catalog.AccessPoint{ID: "fsap-a", Path: "/a", User: &catalog.User{UID: 1000, GID: 100}}

// A mount through an access point that names inodes it was never shown gets at none of them.
func TestNoWayOut(t *testing.T) {
	w := newWorld(t, toA)
	ctx := t.Context()
	c, m := w.mount("fsap-a")
	root := m.Root
	super := machine.Caller{Session: w.session(c)}
	made, err := c.Make(ctx, &machine.Make{Caller: super, Dir: root, Name: "mine", Type: machine.TypeFile, Mode: 0o600})
	require.NoError(t, err)

	for name, f := range map[string]func() error{
		"root":    func() error { _, err := c.Attr(ctx, machine.Root); return err },
		"look up": func() error { _, err := c.Lookup(ctx, &super, machine.Root, "b"); return err },
		"list":    func() error { _, err := c.Entries(ctx, machine.Root, 0, 10, true); return err },
		"space":   func() error { _, err := c.Space(ctx, machine.Root); return err },
		"users":   func() error { _, err := c.Users(ctx, 0, 10); return err },
		"read":    func() error { _, err := c.Map(ctx, w.secret, 0, 10); return err },
		"write": func() error {
			_, err := c.Write(ctx, &machine.Write{Caller: super, Ino: w.secret, Slices: []machine.Slice{{Data: []byte("x")}}})
			return err
		},
		"link in": func() error {
			_, err := c.Link(ctx, &machine.Link{Caller: super, Ino: w.secret, Dir: root, Name: "x"})
			return err
		},
		"move out": func() error {
			_, err := c.Rename(ctx, &machine.Rename{Caller: super, Dir: root, Name: "mine", ToDir: machine.Root, ToName: "x"})
			return err
		},
		"lock": func() error {
			_, err := c.SetLock(ctx, &machine.SetLock{Ino: w.secret, Lock: machine.Lock{Session: super.Session, Kind: machine.LockFlock}})
			return err
		},
		"lease": func() error {
			_, err := c.Lease(ctx, &machine.Lease{Caller: super, Inos: []machine.Ino{w.secret, made.Ino}})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) { reason(t, machine.ReasonAccess, f()) })
	}
	require.True(t, store.Is(c.CloseSession(ctx, &machine.CloseSession{Session: w.super.Session}), store.KindDenied), "another mount's session")
	_, err = c.Attr(ctx, made.Ino)
	require.NoError(t, err)
}

// Whatever a mount says who asks, the access point's user does it.
func TestEnforcedUser(t *testing.T) {
	w := newWorld(t, toA, catalog.AccessPoint{ID: "fsap-all", Path: "/", User: toA.User})
	ctx := t.Context()
	c, _ := w.mount("fsap-all")
	super := machine.Caller{Session: w.session(c)}
	_, err := c.Make(ctx, &machine.Make{Caller: super, Dir: machine.Root, Name: "x", Type: machine.TypeFile})
	reason(t, machine.ReasonAccess, err) // the root directory is the superuser's
	_, err = c.Map(ctx, w.secret, 0, 10)
	reason(t, machine.ReasonAccess, err)
	_, err = c.Write(ctx, &machine.Write{Caller: super, Ino: w.secret, Slices: []machine.Slice{{Data: []byte("x")}}})
	reason(t, machine.ReasonAccess, err)

	a, err := c.Lookup(ctx, &super, machine.Root, "a")
	require.NoError(t, err)
	made, err := c.Make(ctx, &machine.Make{Caller: super, Dir: a.Ino, Name: "x", Type: machine.TypeFile, Mode: 0o400})
	require.NoError(t, err)
	require.EqualValues(t, []uint32{1000, 100}, []uint32{made.UID, made.GID})
	write := machine.Write{Caller: super, Ino: made.Ino, Slices: []machine.Slice{{Data: []byte("x")}}}
	_, err = c.Write(ctx, &write)
	require.NoError(t, err, "who owns a file may have opened it when he made it")
	_, err = c.WriteAttr(ctx, &machine.WriteAttr{Write: write, Then: machine.SetAttr{Set: machine.SetMode, Mode: 0o600}})
	require.NoError(t, err)
	_, err = c.WriteAttr(ctx, &machine.WriteAttr{Write: write, Then: machine.SetAttr{Set: machine.SetUID}})
	reason(t, machine.ReasonOwner, err) // to give a file away takes the superuser
}

// The directory of an access point is made once, as it says, and never again changed.
func TestCreationInfo(t *testing.T) {
	owner := &catalog.Owner{UID: 7, GID: 8, Mode: 0o750}
	w := newWorld(t, catalog.AccessPoint{ID: "fsap-new", Path: "/x/y", Create: owner}, catalog.AccessPoint{ID: "fsap-none", Path: "/z"},
		catalog.AccessPoint{ID: "fsap-old", Path: "/a", Create: owner})
	for range 2 {
		_, m := w.mount("fsap-new")
		a, err := w.inside.Attr(t.Context(), m.Root)
		require.NoError(t, err)
		require.Equal(t, []uint32{7, 8, 0o750}, []uint32{a.UID, a.GID, uint32(a.Mode)})
		_, err = w.inside.SetAttr(t.Context(), &machine.SetAttr{Caller: w.super, Ino: m.Root, Set: machine.SetMode, Mode: 0o750})
		require.NoError(t, err)
	}
	_, m := w.mount("fsap-old")
	a, err := w.inside.Attr(t.Context(), m.Root)
	require.NoError(t, err)
	require.EqualValues(t, 1000, a.UID)
	for _, id := range []string{"fsap-none", "fsap-unknown"} {
		_, _, err = w.guard.Enter(t.Context(), w.alice, origin(), "home", id)
		require.Error(t, err)
	}
}

// A blob that a mount was not told of cannot be read, though it guesses the id.
func TestGuessedBlobs(t *testing.T) {
	w := newWorld(t, toA)
	c, m := w.mount("fsap-a")
	put := func() store.Placed {
		p, err := w.store.Put(t.Context(), store.Owner{NS: w.fs.NS}, store.ClassStandard, make([]byte, 100))
		require.NoError(t, err)
		return p
	}
	write := func(n machine.Ino, p store.Placed) {
		_, err := w.inside.Write(t.Context(), &machine.Write{Caller: w.super, Ino: n, Slices: []machine.Slice{{Len: 100}}, Blobs: []store.Placed{p}})
		require.NoError(t, err)
	}
	theirs, ours := put(), put()
	write(w.secret, theirs)
	file, err := c.Make(t.Context(), &machine.Make{Caller: machine.Caller{Session: w.session(c)}, Dir: m.Root, Name: "f", Type: machine.TypeFile, Mode: 0o600})
	require.NoError(t, err)
	write(file.Ino, ours)
	for _, b := range []store.BlobID{theirs.Blob, ours.Blob} {
		require.True(t, store.Is(w.guard.Read(m, b), store.KindNotFound))
	}
	_, err = c.Map(t.Context(), file.Ino, 0, 100)
	require.NoError(t, err)
	require.NoError(t, w.guard.Read(m, ours.Blob))
	require.Error(t, w.guard.Read(m, theirs.Blob))
}

// A mount that may only read gets EROFS for all else, and the superuser is nobody where he is
// squashed.
func TestReadOnlyAndSquashed(t *testing.T) {
	w := newWorld(t)
	c, m := w.mount("")
	m.ReadOnly, m.Squash = true, true
	super := machine.Caller{Session: w.session(c)}
	_, err := c.Make(t.Context(), &machine.Make{Caller: super, Dir: machine.Root, Name: "x", Type: machine.TypeFile})
	reason(t, machine.ReasonReadOnly, err)
	_, err = c.Lookup(t.Context(), &super, machine.Root, "b")
	require.NoError(t, err)
	b, err := c.Lookup(t.Context(), &super, machine.Root, "b")
	require.NoError(t, err)
	_, err = c.Lookup(t.Context(), &super, b.Ino, "secret")
	reason(t, machine.ReasonAccess, err)
	_, err = c.Lookup(t.Context(), &machine.Caller{UID: 2000}, b.Ino, "secret")
	require.NoError(t, err)
}
