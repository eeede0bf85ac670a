package nbdauth

import (
	"context"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"log/slog"
	"math/big"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/iam/managed"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/control/controltest"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// env has the volume db of the account alice, with the tag team=red, and one without a name.
type env struct {
	*Exports
	iamtest.World
	rows      *countedRows
	alice     string // canonical id
	db, other *control.Volume

	mu     sync.Mutex
	events []string
}

// countedRows counts the queries of rows.
type countedRows struct {
	store.Store
	asked atomic.Int64
}

func (c *countedRows) Ask(ctx context.Context, ns store.NS, key, q []byte) ([]byte, error) {
	c.asked.Add(1)
	return c.Store.Ask(ctx, ns, key, q)
}

func newEnv(t testing.TB) *env {
	mem := memstore.New(machine.New())
	e := &env{World: iamtest.World{T: t, Names: mem, IAM: iam.New(mem, [32]byte{1})}, rows: &countedRows{Store: mem}}
	host := controltest.NewHost(t, mem)
	authority, err := NewAuthority(e.IAM, [32]byte{1})
	require.NoError(t, err)
	e.Exports = &Exports{
		Host: host.Exports(), Catalog: catalog.New(mem), Authority: authority, Region: "r", Audit: e,
		Volumes: control.New(control.Config{Store: e.rows, Keys: controltest.Keys(mem), Host: host, Logger: slog.New(slog.DiscardHandler)}),
	}
	e.alice = e.Identity(e.Root("alice")).CanonicalID
	a := machine.Attributes{Spec: machine.Spec{Size: 1}}
	e.other, err = e.Volumes.Create(t.Context(), e.alice, &control.CreateVolume{Attributes: a})
	require.NoError(t, err)
	a.Tags = []machine.Tag{{Key: "team", Value: "red"}}
	e.db, err = e.Volumes.Create(t.Context(), e.alice, &control.CreateVolume{Name: "db", Attributes: a})
	require.NoError(t, err)
	return e
}

func (e *env) Watches(string) bool { return false }

func (e *env) Record(_ context.Context, c *audit.Call) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.events = append(e.events, fmt.Sprint(c.Name, " ", c.Who.ARN(), " ", len(c.Resources), " ", c.ErrorCode))
}

func (e *env) onDB(action string) string {
	return iamtest.Policy("Allow", action, permit.VolumeARN("r", e.alice, e.db.ID.String()))
}

func publicKey() []byte {
	public, _, _ := ed25519.GenerateKey(nil)
	der, _ := x509.MarshalPKIXPublicKey(public)
	return der
}

func peerOf(c *x509.Certificate) nbd.Peer {
	return nbd.Peer{TLS: true, Certificate: c, Remote: "10.0.0.1:5", Disconnect: func() {}}
}

// issued is a peer with a certificate for a caller's credentials.
func (e *env) issued(c iamtest.Caller) nbd.Peer {
	cert, err := e.Authority.Issue(e.Identity(c), publicKey(), DefaultLife)
	require.NoError(e.T, err)
	return peerOf(cert)
}

// signed is a peer with a certificate of an operator's.
func signed(name string, uris ...string) nbd.Peer {
	c := &x509.Certificate{Subject: pkix.Name{CommonName: name}, SerialNumber: big.NewInt(1)}
	for _, text := range uris {
		if u, err := url.Parse(text); err == nil {
			c.URIs = append(c.URIs, u)
		}
	}
	return peerOf(c)
}

// access returns what a peer gets of an export: rw, ro, or the kind of the error.
func (e *env) access(peer nbd.Peer, name string) string {
	info, described := e.Describe(e.T.Context(), peer, name)
	x, err := e.Attach(e.T.Context(), peer, name)
	require.Equal(e.T, described == nil, err == nil)
	if err != nil {
		return store.KindOf(err).String()
	}
	defer x.Detach()
	require.Equal(e.T, info, x.Info())
	require.Equal(e.T, name, info.Name)
	return map[bool]string{true: "ro", false: "rw"}[info.ReadOnly]
}

var denied, missing = store.KindDenied.String(), store.KindNotFound.String()

func (e *env) snapshot(v *control.Volume) catalog.SnapshotID {
	s, err := e.Volumes.TakeSnapshot(e.T.Context(), e.alice, v.ID, "", machine.SnapshotAttributes{})
	require.NoError(e.T, err)
	return e.Volumes.Complete(e.T.Context(), e.alice, s).ID
}

// TestMatrix asks for each action as every kind of caller that can get a certificate.
func TestMatrix(t *testing.T) {
	e := newEnv(t)
	for _, x := range []struct {
		actions       []string
		name, yes, no string
	}{
		{[]string{ActionRead}, "db", "ro", denied},
		{[]string{ActionWrite, ActionRead}, "db:host", "rw", "ro " + denied},
		{[]string{actionSnapshot}, "db@" + e.snapshot(e.db).String(), "ro", denied},
	} {
		for _, c := range e.Matrix("alice", x.actions...) {
			if c.Want != iamtest.Unauthenticated {
				want := map[iamtest.Outcome]string{iamtest.Allowed: x.yes, iamtest.Denied: x.no, iamtest.Stranger: missing}[c.Want]
				require.Contains(t, want, e.access(e.issued(c.Caller), x.name), "%s: %s", x.actions[0], c.Name)
			}
		}
	}
}

func TestBuiltInPolicies(t *testing.T) {
	e := newEnv(t)
	for name, want := range map[string]string{
		"CairnVolumeClientReadWriteAccess": "rw", "CairnVolumeClientReadOnlyAccess": "ro", "AmazonEC2FullAccess": "rw", "AmazonEC2ReadOnlyAccess": denied,
	} {
		user := e.User("alice", iam.Permissions{Attached: []string{managed.Prefix + "/" + name}})
		require.Equal(t, want, e.access(e.issued(user), "db"), name)
		require.Equal(t, want != denied, e.Identity(user).Decide(&iam.Request{Action: "ec2:CreateClientCertificate", Resource: "*"}).Allowed(), name)
	}
}

// KM-8: the key is asked about the principal of a certificate, also while another has the volume open.
func TestAnEncryptedVolumeTakesItsKey(t *testing.T) {
	e := newEnv(t)
	_, err := controltest.Keys(e.rows).Create(t.Context(), kms.Spec{Owner: e.alice, Alias: "mine"})
	require.NoError(t, err)
	_, err = e.Volumes.Create(t.Context(), e.alice, &control.CreateVolume{
		Name: "sealed", Encrypt: control.Encrypt{On: true, Key: "mine"}, Attributes: machine.Attributes{Spec: machine.Spec{Size: 1}},
	})
	require.NoError(t, err)
	volumes := iamtest.Policy("Allow", "ec2:*", "*")
	x, err := e.Attach(t.Context(), e.issued(e.User("alice", iamtest.Inline(volumes, iamtest.Policy("Allow", "kms:Decrypt", "*")))), "sealed")
	require.NoError(t, err)
	defer x.Detach()
	_, err = e.Attach(t.Context(), e.issued(e.User("alice", iamtest.Inline(volumes))), "sealed")
	require.Equal(t, kms.ReasonAccess, store.ReasonOf(err))
}

func TestWhomCertificatesName(t *testing.T) {
	e := newEnv(t)
	user, role := e.User("alice", iamtest.Inline(e.onDB(ActionRead))), e.Role("alice", "", iamtest.Inline(e.onDB("ec2:Client*")))
	e.Root("bob")
	e.Root(iam.RootAccount)
	moved, foreign := e.issued(user), e.issued(user)
	moved.Certificate.RawSubjectPublicKeyInfo = publicKey()
	elsewhere, err := NewAuthority(e.IAM, [32]byte{2})
	require.NoError(t, err)
	foreign.Certificate, err = elsewhere.Issue(e.Identity(user), publicKey(), DefaultLife)
	require.NoError(t, err)
	for name, c := range map[string]struct {
		peer nbd.Peer
		want string
	}{
		"no TLS":                   {nbd.Peer{}, "rw"},
		"no certificate":           {nbd.Peer{TLS: true}, denied},
		"the account":              {signed("alice"), "rw"},
		"its canonical id":         {signed(e.alice), denied},
		"its root's ARN":           {signed(iam.RootARN(iam.AccountID(e.alice))), "rw"},
		"another account":          {signed("bob"), missing},
		"nobody":                   {signed("carol"), denied},
		"no name":                  {signed(""), denied},
		"the cluster's root":       {signed(iam.RootAccount), "rw"},
		"a user in its account":    {e.issued(e.User(iam.RootAccount, iamtest.Inline(iamtest.All))), missing},
		"a user":                   {signed(user.ARN), "ro"},
		"a role":                   {signed("x", role), "rw"},
		"the URI goes first":       {signed(iam.RootAccount, user.ARN), "ro"},
		"even if it is nobody":     {signed(iam.RootAccount, user.ARN+"x"), denied},
		"a URI of something else":  {signed("alice", "spiffe://a/b"), "rw"},
		"two principals":           {signed("alice", role, user.ARN), denied},
		"a reference on a new key": {moved, denied},
		"of another cluster":       {foreign, denied},
	} {
		require.Equal(t, c.want, e.access(c.peer, "db"), name)
	}
}

func TestWhatIsShown(t *testing.T) {
	e := newEnv(t)
	first, second := e.snapshot(e.db), e.snapshot(e.db)
	bob := e.Identity(e.Root("bob")).CanonicalID
	require.NoError(t, e.Volumes.Share(t.Context(), e.alice, second, &machine.ShareSnapshot{Add: []string{bob}}))
	his, err := e.Volumes.CopySnapshot(t.Context(), bob, second, "", control.Encrypt{}, machine.SnapshotAttributes{})
	require.NoError(t, err)
	reader := e.issued(e.User("alice", iamtest.Inline(e.onDB(ActionRead), iamtest.Policy("Allow", actionChanges, permit.SnapshotARN("r", second.String())))))

	listed := func(peer nbd.Peer) (names []string) {
		all, err := e.List(t.Context(), peer)
		require.NoError(t, err)
		for _, l := range all {
			names = append(names, l.Name)
		}
		return names
	}
	require.Equal(t, []string{"db", e.other.ID.String()}, listed(signed("alice")))
	require.Equal(t, []string{"db"}, listed(reader))
	require.Empty(t, listed(signed("bob")))
	require.Equal(t, denied, e.access(reader, e.other.ID.String()))

	since := func(peer nbd.Peer, name string) []string {
		all, err := e.Snapshots(t.Context(), peer, name)
		require.NoError(t, err)
		return all
	}
	require.Equal(t, []string{first.String(), second.String()}, since(signed("alice"), "db"))
	require.Equal(t, []string{second.String()}, since(reader, "db"))
	require.Empty(t, since(signed("bob"), "db@"+his.ID.String()), "a copy does not tell which others there are")

	told := func(name string) string {
		_, err := e.Describe(t.Context(), signed("bob"), name)
		require.True(t, store.Is(err, store.KindNotFound), "%s: %v", name, err)
		return err.(*store.Error).Hint
	}
	for _, name := range []string{"db", e.other.ID.String(), "db@" + first.String(), "db@" + second.String(), "db@x", e.other.ID.String() + "@" + his.ID.String(), "vol-00000099900000001@" + his.ID.String()} {
		require.Equal(t, told("nothing"), told(name), name)
	}
}

// TestRightsAreLost: whatever takes a right away ends the connection within two seconds, and
// nothing else does.
func TestRightsAreLost(t *testing.T) {
	const byTag = `{"Statement":{"Effect":"Allow","Action":"ec2:Client*","Resource":"*","Condition":{"StringEquals":{"aws:ResourceTag/team":"red"}}}}`
	remove := func(e *env, kind store.NameKind, name string) {
		n, err := e.Names.ReadName(e.T.Context(), kind, name)
		require.NoError(e.T, err)
		require.NoError(e.T, e.Names.DeleteName(e.T.Context(), kind, name, n.Gen))
	}
	for name, prepare := range map[string]func(*env) (nbd.Peer, func()){
		"read": func(e *env) (nbd.Peer, func()) {
			u := e.User("alice", iamtest.Inline(e.onDB(ActionRead)))
			return signed(u.ARN), func() { e.Permit(u.ARN, iamtest.Inline()) }
		},
		"write": func(e *env) (nbd.Peer, func()) {
			role := e.Role("alice", "", iamtest.Inline(iamtest.All))
			return e.issued(e.Session(role, iam.Session{})), func() { e.Permit(role, iamtest.Inline(e.onDB(ActionRead))) }
		},
		"tag": func(e *env) (nbd.Peer, func()) {
			return e.issued(e.User("alice", iamtest.Inline(byTag))), func() {
				require.NoError(e.T, e.Volumes.TagVolume(e.T.Context(), e.alice, e.db.ID, nil, []string{"team"}))
			}
		},
		"access key": func(e *env) (nbd.Peer, func()) {
			u := e.User("alice", iamtest.Inline(iamtest.All))
			return e.issued(u), func() { remove(e, store.NameAccessKey, u.AccessKey) }
		},
		"role": func(e *env) (nbd.Peer, func()) {
			role := e.Role("alice", "", iamtest.Inline(iamtest.All))
			account, _, name, _ := iam.SplitARN(role)
			return signed(role), func() { remove(e, store.NameRole, iam.RowName(account, name)) }
		},
		"account": func(e *env) (nbd.Peer, func()) {
			return signed("alice"), func() { remove(e, store.NameAccount, "alice") }
		},
		"session": func(e *env) (nbd.Peer, func()) {
			end := time.Now().Add(time.Minute)
			peer := e.issued(e.Session(e.Role("alice", "", iamtest.Inline(iamtest.All)), iam.Session{Expires: end}))
			require.WithinDuration(e.T, end, peer.Certificate.NotAfter, time.Second)
			return peer, func() { time.Sleep(time.Until(end)) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e := newEnv(t)
				peer, revoke := prepare(e)
				var cut atomic.Bool
				peer.Disconnect = func() { cut.Store(true) }
				x, err := e.Attach(t.Context(), peer, "db")
				require.NoError(t, err)
				asked := e.rows.asked.Load()
				time.Sleep(10*time.Second + time.Millisecond)
				require.False(t, cut.Load())
				require.Equal(t, name == "tag", e.rows.asked.Load() > asked, "only a condition on the volume costs a read of its row")
				revoke()
				time.Sleep(2*time.Second - 2*patience)
				require.True(t, cut.Load())
				x.Detach()
				require.Len(t, e.events, 2)
				require.Regexp(t, `^DisconnectVolume arn:\S+ 1 \w+$`, e.events[1])
				require.NotEqual(t, map[bool]string{true: "ro", false: "rw"}[x.Info().ReadOnly], e.access(peer, "db"))
			})
		})
	}
}

func TestConnectionsAreRecorded(t *testing.T) {
	e := newEnv(t)
	user, bob := e.User("alice", iamtest.Inline(e.onDB(ActionRead))), e.Root("bob")
	for _, c := range []struct {
		peer       nbd.Peer
		name, want string
	}{
		{nbd.Peer{}, "db", "anonymous 1 "},
		{e.issued(user), "db", user.ARN + " 1 "},
		{e.issued(user), e.other.ID.String(), user.ARN + " 1 AccessDenied"},
		{signed("bob"), "db", bob.ARN + " 0 NotFound"},
		{signed("carol"), "db", "anonymous 0 AccessDenied"},
	} {
		e.events = nil
		if x, err := e.Attach(t.Context(), c.peer, c.name); err == nil {
			x.Detach()
		}
		require.Equal(t, []string{"ConnectVolume " + c.want}, e.events)
	}
}

func TestIssueRefuses(t *testing.T) {
	e := newEnv(t)
	who := e.Identity(e.Root("alice"))
	small, err := x509.MarshalPKIXPublicKey(&rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), 1023), E: 65537})
	require.NoError(t, err)
	for life, key := range map[time.Duration][]byte{MinLife - 1: publicKey(), MaxLife + 1: publicKey(), MinLife: small, MaxLife: nil} {
		_, err := e.Authority.Issue(who, key, life)
		require.True(t, store.Is(err, store.KindInvalid), "%v", err)
	}
	again, err := NewAuthority(e.IAM, [32]byte{1})
	require.NoError(t, err)
	require.Equal(t, e.Authority.Certificate().Raw, again.Certificate().Raw, "all nodes have the same")
}

// FuzzVisitor has names and keys that nobody checked. Nothing but her name makes one alice.
func FuzzVisitor(f *testing.F) {
	e := newEnv(f)
	bob := e.Identity(e.Root("bob"))
	f.Add("bob", "cairn:AQ", "db@snap-00000000200000001:h", publicKey())
	f.Add("arn:aws:iam::1:user/", "arn:", "vol-00000000100000001", []byte{0x30, 0})
	f.Fuzz(func(t *testing.T, name, uri, export string, key []byte) {
		peer := signed(name, uri)
		if c, err := e.Authority.Issue(bob, key, DefaultLife); err == nil {
			who, err := e.Authority.Identify(context.Background(), c)
			require.NoError(t, err)
			require.Equal(t, bob.ARN(), who.ARN())
		}
		_, err := e.Describe(context.Background(), peer, export)
		require.True(t, err != nil || name == "alice")
		e.events = nil
	})
}
