package remote

import (
	"context"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/fileapi/quota"
	"github.com/cairn-storage/cairn/remote"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// tenant is a cluster with the filesystem home of alice's, and a node whose clock stands still.
type tenant struct {
	*cluster
	iamtest.World
	files *catalog.Catalog
	home  *catalog.Filesystem
	node  string
	ahead atomic.Int64

	mu    sync.Mutex
	calls []audit.Call
}

func newTenant(t *testing.T) *tenant {
	st := memstore.New(fsm.New())
	x := &tenant{cluster: newCluster(t, st), files: catalog.New(st, slog.New(slog.DiscardHandler))}
	x.World = iamtest.World{T: t, Names: st, IAM: x.users}
	owner, _ := x.user("alice")
	var err error
	x.home, _, err = x.files.Create(t.Context(), "home", owner, &catalog.Settings{
		AccessPoints: []catalog.AccessPoint{{ID: "fsap-a", Path: "/"}, {ID: "fsap-b", Path: "/"}},
	})
	require.NoError(t, err)
	cfg, began := x.config(st), time.Now()
	cfg.Audit, cfg.Clock = x, func() time.Time { return began.Add(time.Duration(x.ahead.Load())) }
	x.node = x.start(cfg).Addr()
	return x
}

func (x *tenant) Record(_ context.Context, c *audit.Call) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.calls = append(x.calls, *c)
}

func (*tenant) Watches(string) bool { return false }

func (x *tenant) pass(d time.Duration) { x.ahead.Add(int64(d)) }

func keyOf(c iamtest.Caller) sigv4.AccessKey {
	return sigv4.AccessKey{ID: c.AccessKey, Secret: c.Secret, Token: c.Token}
}

func (x *tenant) enter(key guard.KeySource, filesystem, accessPoint string) (*remote.Client, error) {
	c, err := remote.Open(x.t.Context(), remote.ClientConfig{Nodes: []string{x.node}, CA: x.print, Service: guard.Login{Region: region, Key: key}, Filesystem: filesystem, AccessPoint: accessPoint})
	if err == nil {
		x.t.Cleanup(c.Close)
	}
	return c, err
}

func (x *tenant) change(f func(*catalog.Settings)) {
	require.NoError(x.t, x.files.Change(x.t.Context(), x.home, func(s *catalog.Settings) error { f(s); return nil }))
}

func look(c *remote.Client) error {
	_, err := machine.NewClient(c, c.NS()).Attr(context.Background(), machine.Root)
	return err
}

func putBlob(c *remote.Client) error {
	_, err := c.Put(context.Background(), store.Owner{NS: c.NS()}, store.ClassStandard, []byte("x"))
	return err
}

// EF-44, D.2: each action of mounts answers every kind of caller as it is allowed.
func TestMatrix(t *testing.T) {
	x := newTenant(t)
	for action, has := range map[string]func(*guard.Grant) bool{
		guard.ActionMount: func(*guard.Grant) bool { return true },
		guard.ActionWrite: func(g *guard.Grant) bool { return !g.ReadOnly },
		guard.ActionRoot:  func(g *guard.Grant) bool { return !g.Squash },
	} {
		for _, c := range x.Matrix("alice", action, guard.ActionMount) {
			cl, err := x.enter(keyOf(c.Caller), "home", "")
			if err != nil {
				denies(t, err)
			}
			require.Equal(t, c.Want == iamtest.Allowed, err == nil && has(grantOf(t, cl)), "%s: %s", action, c.Name)
			require.True(t, err != nil || c.Want == iamtest.Allowed || c.Want == iamtest.Denied, c.Name)
		}
	}
}

// A session whose role is allowed one access point mounts that, and nothing else.
func TestOneAccessPoint(t *testing.T) {
	x := newTenant(t)
	_, _, err := x.files.Create(t.Context(), "other", x.home.Owner, &catalog.Settings{})
	require.NoError(t, err)
	key := keyOf(x.Session(x.Role("alice", "", iamtest.Inline(`{"Statement":{"Effect":"Allow","Action":"elasticfilesystem:Client*","Resource":"*",
		"Condition":{"ArnEquals":{"elasticfilesystem:AccessPointArn":"`+x.home.AccessPointARN(region, "fsap-a")+`"}}}}`)), iam.Session{}))
	c, err := x.enter(key, x.home.ID(), "fsap-a")
	require.NoError(t, err)
	require.NoError(t, putBlob(c))
	for _, other := range [][2]string{{"home", ""}, {"home", "fsap-b"}, {"other", ""}, {"other", "fsap-a"}} {
		_, err := x.enter(key, other[0], other[1])
		denies(t, err)
	}
}

// ID-5, EF-45: whatever takes a permission away holds for a running mount when a second has passed.
func TestChangesHoldForRunningMounts(t *testing.T) {
	deny := func(action string) func(*tenant, iamtest.Caller) {
		return func(x *tenant, _ iamtest.Caller) {
			p, err := x.IAM.NewResourcePolicy(x.t.Context(), policy.OfFilesystem, `{"Statement":{"Effect":"Deny","Principal":"*","Action":"`+action+`"}}`)
			require.NoError(x.t, err)
			x.change(func(s *catalog.Settings) { s.Policy = p })
		}
	}
	for name, change := range map[string]func(*tenant, iamtest.Caller){
		"identity policy":   func(x *tenant, c iamtest.Caller) { x.Permit(c.ARN, iamtest.Inline()) },
		"filesystem policy": deny(guard.ActionMount),
		"read only":         deny(guard.ActionWrite),
		"key":               func(x *tenant, c iamtest.Caller) { require.NoError(x.t, x.IAM.RemoveKey(x.t.Context(), c.AccessKey)) },
		"access point":      func(x *tenant, _ iamtest.Caller) { x.change(func(s *catalog.Settings) { s.AccessPoints = nil }) },
	} {
		t.Run(name, func(t *testing.T) {
			x := newTenant(t)
			user := x.User("alice", iamtest.Inline(iamtest.All))
			c, err := x.enter(keyOf(user), "home", "fsap-a")
			require.NoError(t, err)
			change(x, user)
			require.NoError(t, putBlob(c), "calls do not ask the policies")
			x.pass(reviewEvery)
			denies(t, putBlob(c))
			require.Equal(t, name == "read only", look(c) == nil)
		})
	}
}

// replaceable gives whichever credentials it was given last.
type replaceable struct {
	atomic.Pointer[sigv4.AccessKey]
}

func (r *replaceable) Retrieve(context.Context) (sigv4.AccessKey, error) { return *r.Load(), nil }

// ID-3: a mount ends with its credentials, and goes on in its session with the role's next ones. The audit
// hears of each change, and not of each try.
func TestSessionsExpireAndAreRenewed(t *testing.T) {
	x := newTenant(t)
	role := x.Role("alice", "", iamtest.Inline(iamtest.Policy("Allow", guard.ActionMount, "*")))
	var keys replaceable
	first := keyOf(x.Session(role, iam.Session{Expires: time.Now().Add(time.Minute)}))
	keys.Store(&first)
	c, err := x.enter(&keys, x.home.ID(), "fsap-a")
	require.NoError(t, err)
	rows := machine.NewClient(c, c.NS())
	s, err := rows.OpenSession(t.Context(), &machine.OpenSession{Lease: machine.MaxLease})
	require.NoError(t, err)
	again, err := remote.Open(t.Context(), remote.ClientConfig{ // the same client signs in again
		Nodes: []string{x.node}, CA: x.print, Service: guard.Login{Region: region, Key: &keys}, Filesystem: x.home.ID(), AccessPoint: "fsap-a", Secret: c.Secret(),
	})
	require.NoError(t, err)
	again.Close()
	require.NoError(t, look(c))

	x.pass(2 * time.Minute)
	for range 3 {
		require.Equal(t, string(sigv4.ExpiredToken), store.ReasonOf(look(c)))
	}
	keys.Store(new(keyOf(x.Session(role, iam.Session{Name: "next"}))))
	_, err = rows.Renew(t.Context(), &machine.Renew{Session: s.Session})
	require.NoError(t, err)

	x.mu.Lock()
	defer x.mu.Unlock()
	require.Len(t, x.calls, 3)
	in, refused := x.calls[0], x.calls[1]
	require.Equal(t, []string{"NewClientConnection", "", first.ID}, []string{in.Name, in.ErrorCode, in.Who.AccessKey})
	require.Equal(t, []string{x.home.ARN(region), x.home.AccessPointARN(region, "fsap-a")}, []string{in.Resources[0].ARN, in.Resources[1].ARN})
	require.Equal(t, []string{"AccessDenied", first.ID}, []string{refused.ErrorCode, refused.AccessKey})
}

// An account that has reached its quota in one filesystem writes to none, until it has removed something.
func TestQuotaOfBytes(t *testing.T) {
	x := newTenant(t)
	ctx := t.Context()
	_, _, err := x.files.Create(ctx, "other", x.home.Owner, &catalog.Settings{})
	require.NoError(t, err)
	require.NoError(t, x.IAM.SetQuota(ctx, iam.Account{Name: "alice", CanonicalID: x.home.Owner}, iam.Quota{FileBytes: 1 << 20}))
	mounted := func(name string) *mount.FS {
		c, err := x.enter(keyOf(x.Root("alice")), name, "")
		require.NoError(t, err)
		fs, err := mount.Open(ctx, mount.Config{Store: c, FS: c.NS(), Logger: slog.New(slog.DiscardHandler)})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, fs.Close(context.Background())) })
		return fs
	}
	save := func(fs *mount.FS, name string, n int) error {
		_, f, err := fs.Create(ctx, &machine.Make{Dir: machine.Root, Name: name, Type: machine.TypeFile, Mode: 0o600}, uint32(os.O_RDWR))
		require.NoError(t, err)
		defer func() { require.NoError(t, f.Close()) }()
		if _, err = f.Write(ctx, make([]byte, n), 0); err != nil {
			return err
		}
		return f.Sync(ctx)
	}
	home, other := mounted("home"), mounted("other")
	require.NoError(t, save(home, "half", 1<<19))
	require.NoError(t, save(other, "half", 1<<19))
	x.pass(5 * time.Second)
	for name, n := range map[string]int{"in the command": 10, "in a blob": 1 << 19} {
		require.Equal(t, machine.ReasonQuota, store.ReasonOf(save(other, name, n)), name)
	}
	byPath := machine.NewClient(quota.New(x.store, x.IAM, time.Now, nil).Rows(x.store), x.home.NS)
	_, err = byPath.Put(ctx, &machine.Put{Path: machine.Path{Dir: machine.Root, Names: []string{"object"}}, Data: []byte("x")})
	require.Equal(t, machine.ReasonQuota, store.ReasonOf(err), "through a bucket")

	_, err = other.Remove(ctx, &machine.Remove{Dir: machine.Root, Name: "half"}) // counts until it is reaped
	require.NoError(t, err)
	half, err := home.Lookup(ctx, &machine.Caller{}, machine.Root, "half")
	require.NoError(t, err)
	_, err = home.SetAttr(ctx, &machine.SetAttr{Ino: half.Ino, Set: machine.SetSize})
	require.NoError(t, err)
	x.pass(5 * time.Second)
	require.NoError(t, save(other, "more", 10))
}

func grantOf(t *testing.T, c *remote.Client) *guard.Grant {
	g, err := guard.Decode(c.Grant())
	require.NoError(t, err)
	return g
}
