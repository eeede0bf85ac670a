package olddata_test

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
	"github.com/cairn-storage/cairn/server/olddata"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

const (
	region    = "us-east-1"
	everybody = `{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"elasticfilesystem:*"}`
	pointARN  = "arn:aws:elasticfilesystem:us-east-1:000000000000:access-point/"
)

var (
	discard  = slog.New(slog.DiscardHandler)
	accounts = []string{"alice", "bob", "carol", iam.RootAccount}
)

func document(statements string) string {
	return `{"Version":"2012-10-17","Statement":[` + statements + `]}`
}

// world has the accounts, and a filesystem with the access points fsap-a and fsap-b.
type world struct {
	iamtest.World
	t     *testing.T
	store *memstore.Store
	files *catalog.Catalog
	fs    *catalog.Filesystem

	// step runs before and after each call of a migration to the registry. Its error fails the call.
	step    func() error
	updates atomic.Int32
}

func newWorld(t *testing.T, owner string) *world {
	st := memstore.New(fsm.New())
	w := &world{World: iamtest.World{T: t, Names: st, IAM: iam.New(st, [32]byte{1})}, t: t, store: st, files: catalog.New(st, discard)}
	w.step = func() error { return nil }
	for _, name := range accounts {
		w.Root(name)
	}
	settings := &catalog.Settings{AccessPoints: []catalog.AccessPoint{{ID: "fsap-a", Path: "/"}, {ID: "fsap-b", Path: "/"}}}
	var err error
	w.fs, _, err = w.files.Create(t.Context(), "home", w.root(owner).CanonicalID, settings)
	require.NoError(t, err)
	return w
}

func (w *world) root(account string) *iam.Identity { return w.Identity(w.Root(account)) }

func (w *world) change(f func(*catalog.Settings)) {
	require.NoError(w.t, w.files.Change(w.t.Context(), w.fs, func(s *catalog.Settings) error { f(s); return nil }))
}

func (w *world) putLegacy(statements string) {
	w.change(func(s *catalog.Settings) {
		s.Policy = nil
		s.FormerPolicy = document(statements)
	})
}

func (w *world) resource() *guard.Resource {
	f, err := w.files.Find(w.t.Context(), "home")
	require.NoError(w.t, err)
	r, err := guard.ResourceOf(f, region)
	require.NoError(w.t, err)
	return r
}

// registry is the store as a migration sees it.
type registry struct {
	store.Store
	w *world
}

func stepped[T any](w *world, call func() (T, error)) (result T, err error) {
	if err := w.step(); err != nil {
		return result, err
	}
	result, err = call()
	if err != nil {
		return result, err
	}
	return result, w.step()
}

func (r registry) ListNames(ctx context.Context, kind store.NameKind, owner, after string, limit int) ([]store.Name, error) {
	return stepped(r.w, func() ([]store.Name, error) { return r.Store.ListNames(ctx, kind, owner, after, limit) })
}

func (r registry) ReadName(ctx context.Context, kind store.NameKind, name string) (store.Name, error) {
	return stepped(r.w, func() (store.Name, error) { return r.Store.ReadName(ctx, kind, name) })
}

func (r registry) UpdateName(ctx context.Context, n store.Name) (store.Name, error) {
	return stepped(r.w, func() (store.Name, error) {
		n, err := r.Store.UpdateName(ctx, n)
		if err == nil {
			r.w.updates.Add(1)
		}
		return n, err
	})
}

// node returns the configuration of a node whose copy of the registry stays as it is now.
func (w *world) node() olddata.Config {
	entries, err := w.store.ListNames(w.t.Context(), store.NameFilesystem, "", "", 100)
	require.NoError(w.t, err)
	names := registry{w.store, w}
	return olddata.Config{
		Files: catalog.New(names, discard), IAM: iam.New(names, [32]byte{1}), Region: region, Logger: discard,
		EachName: func(_ store.NameKind, f func(store.Name)) {
			for _, n := range entries {
				f(n)
			}
		},
	}
}

func (w *world) migrate() { olddata.Migrate(w.t.Context(), w.node()) }

// rights returns which of m(ount), w(rite) and r(oot) a caller has, without an access point and, after
// a slash, through fsap-a.
func (w *world) rights(who *iam.Identity) string {
	g := guard.New(w.store, w.IAM, region, time.Now, discard)
	var both []string
	for _, point := range []string{"", "fsap-a"} {
		_, m, err := g.Enter(w.t.Context(), who, &iam.Origin{Time: time.Now(), Secure: true}, "home", point)
		got := ""
		if err == nil {
			got = "m" + map[bool]string{false: "w"}[m.ReadOnly] + map[bool]string{false: "r"}[m.Squash]
		} else {
			require.True(w.t, store.Is(err, store.KindDenied), "%v", err)
		}
		both = append(both, got)
	}
	return strings.Join(both, "/")
}

func TestMigratedPoliciesAllowWhatTheyDid(t *testing.T) {
	w := newWorld(t, "alice")
	bob, owner, root, bare := w.root("bob"), w.root("alice"), w.root(iam.RootAccount), w.Identity(w.User("bob", iamtest.Inline()))
	const all, none, point = "mwr/mwr", "/", `{"elasticfilesystem:AccessPointArn":"` + pointARN + `fsap-a"}`
	for _, x := range []struct{ statements, bob, owner, root string }{
		{everybody, all, all, all},
		{`{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"elasticfilesystem:ClientMount"}`, "m/m", "m/m", "m/m"},
		{`{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:user/alice"},"Action":"*"}`, none, all, none},
		{`{"effect":"Allow","principal":{"aws":["root","arn:aws:iam::000000000000:user/bob"]},"action":"*mount","resource":"*"}`, "m/m", none, "m/m"},
		{everybody + `,{"Effect":"Deny","Principal":"bob","Action":["elasticfilesystem:ClientRootAccess"],"Resource":"*:0000*"}`, "mw/mw", all, all},
		{everybody + `,{"Effect":"Deny","Principal":"*","Action":"*","Condition":{"Bool":{"aws:SecureTransport":"false"}}}`, all, all, all},
		{everybody + `,{"Effect":"Deny","Principal":"*","Action":"*","Condition":{"Bool":{"aws:SecureTransport":"true"}}}`, none, none, none},
		{everybody + `,{"Effect":"Deny","Principal":["bob"],"Action":"*","Condition":{"ArnLike":{"elasticfilesystem:AccessPointArn":"*"}}}`, "mwr/", all, all},
		{`{"Effect":"Allow","Principal":"*","Action":"*","Resource":"arn:aws:elasticfilesystem:*:file-system/fs-x"}`, none, none, none},
		{`{"Effect":"Allow","Principal":"*","Action":"*","Resource":"` + w.fs.ARN(region) + `"}`, none, none, none},
		{`{"Effect":"Allow","Principal":"` + bob.CanonicalID + `","Action":"*","Condition":{"StringEquals":` + point + `}}`, "/mwr", none, none},
	} {
		w.putLegacy(x.statements)
		w.migrate()
		require.Equal(t, []string{x.bob, x.owner, x.root, none}, []string{w.rights(bob), w.rights(owner), w.rights(root), w.rights(bare)}, x.statements)

		stored := w.resource().Decoded()
		require.Empty(t, stored.FormerPolicy)
		_, err := w.IAM.NewResourcePolicy(t.Context(), policy.OfFilesystem, stored.Policy.Text)
		require.NoError(t, err, "the owner can put it again")
	}
}

func (w *world) randomStatement(r *rand.Rand) string {
	one := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	some := func(choices ...string) string {
		list := `"` + one(choices...) + `"`
		for r.IntN(3) == 0 {
			list += `,"` + one(choices...) + `"`
		}
		return "[" + list + "]"
	}
	points := func() string {
		return `{"elasticfilesystem:AccessPointArn":` + some("*", pointARN+"*", pointARN+"fsap-*", pointARN+"fsap-a", "arn:*/fsap-b", "*-?", "*b", "*c*", "*:1111*") + `}`
	}
	principals := some("*", "*", "alice", "bob", "root", "dave", "arn:aws:iam::000000000000:user/carol", w.root("bob").CanonicalID)
	actions := some("*", "*", "*mount", guard.ActionMount, guard.ActionWrite, guard.ActionRoot)
	resource := one("", "", "", `,"Resource":"arn:*:file-system/`+w.fs.ID()+`"`, `,"Resource":"*/fs-other"`)
	condition := one("", "", `"StringEquals":`+points(), `"ArnLike":`+points(), `"StringLike":`+points()+`,"ArnEquals":`+points(),
		`"Bool":{"aws:SecureTransport":`+some("true", "false")+`}`)
	return fmt.Sprintf(`{"Effect":%q,"Principal":%s,"Action":%s%s,"Condition":{%s}}`, one("Allow", "Allow", "Deny"), principals, actions, resource, condition)
}

// callers returns an account's root, a user without policies, and a user and a role that may do everything.
func (w *world) callers(accounts ...string) (all []*iam.Identity) {
	for _, name := range accounts {
		role := w.Session(w.Role(name, "", iamtest.Inline(iamtest.All)), iam.Session{})
		for _, c := range []iamtest.Caller{w.Root(name), w.User(name, iamtest.Inline()), w.User(name, iamtest.Inline(iamtest.All)), role} {
			all = append(all, w.Identity(c))
		}
	}
	return all
}

// compare fails if a migrated policy allows more than the legacy one. If exact, it must not allow less either.
func (w *world) compare(legacy string, callers []*iam.Identity, points []string, exact bool) {
	old, migrated := &oracle{w.fs, document(legacy)}, w.resource()
	for _, who := range callers {
		for _, point := range points {
			before, err := old.request(who, "", point)
			require.NoError(w.t, err)
			for _, before.Action = range clientActions {
				after, err := migrated.Request(who, before.Action, point)
				require.NoError(w.t, err)
				was, is := who.Decide(&before).Allowed(), who.Decide(&after).Allowed()
				if is != was && (is || exact) {
					w.t.Fatalf("%s of %s, %s through %q: allowed %v, now %v\n%s\n%s", who.ARN(), who.DisplayName, before.Action, point, was, is, legacy, migrated.Decoded().Policy.Text)
				}
			}
		}
	}
}

func TestRandomPoliciesAgainstTheOldMeaning(t *testing.T) {
	existing, later := []string{"", "fsap-a", "fsap-b"}, []string{"fsap-c", "fsap-0b", "fsap-12"}
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		w := newWorld(t, []string{"alice", iam.RootAccount}[seed%2])
		legacy := w.randomStatement(r)
		for range r.IntN(4) {
			legacy += "," + w.randomStatement(r)
		}
		w.putLegacy(legacy)
		w.migrate()
		callers := w.callers(accounts...)
		w.compare(legacy, callers, existing, true)
		w.compare(legacy, callers, later, false)

		require.NoError(t, w.IAM.RemoveAccount(t.Context(), "bob"))
		w.compare(legacy, w.callers("bob", "dave", "erin"), append(existing, later...), false)
	}
}

func TestUsualPoliciesCoverLaterAccountsAndAccessPoints(t *testing.T) {
	const through = `,"Action":"*","Condition":{"ArnLike":{"elasticfilesystem:AccessPointArn":`
	for _, legacy := range []string{
		everybody,
		`{"Effect":"Allow","Principal":"*"` + through + `"` + pointARN + `*"}}}`,
		everybody + `,{"Effect":"Deny","Principal":"*"` + through + `"arn:aws:elasticfilesystem:*:*:access-point/fsap-a"}}}`,
	} {
		w := newWorld(t, "alice")
		w.putLegacy(legacy)
		w.migrate()
		w.compare(legacy, w.callers("alice", iam.RootAccount, "erin"), []string{"", "fsap-a", "fsap-c"}, true)
	}
}

func TestMigratedPolicyCoversOnlyMounts(t *testing.T) {
	w := newWorld(t, "alice")
	w.putLegacy(`{"Effect":"Allow","Principal":"bob","Action":"*"},{"Effect":"Deny","Principal":"alice","Action":"*"}`)
	w.migrate()
	for _, action := range []string{"DeleteFileSystem", "PutFileSystemPolicy", "ReplicationWrite"} {
		for account, want := range map[string]bool{"alice": true, "bob": false} {
			who := w.root(account)
			q, err := w.resource().Request(who, "elasticfilesystem:"+action, "")
			require.NoError(t, err)
			require.Equal(t, want, who.Decide(&q).Allowed(), "%s: %s", account, action)
		}
	}
}

func TestMigratedPolicyAdmitsNoNFSClient(t *testing.T) {
	w := newWorld(t, "alice")
	w.putLegacy(everybody)
	w.migrate()
	r := w.resource()
	require.False(t, r.Exported())
	network, err := export.ParseNetwork("10.0.0.0/8")
	require.NoError(t, err)
	update := export.Update{Enabled: new(true), Allow: []export.Rule{{Network: network}}}
	require.ErrorContains(t, update.Apply(w.fs, r.Decoded(), region), "--trust-policy")
}

const onlyBob = `{"Effect":"Allow","Principal":"bob","Action":"*"}`

func (w *world) requireMigratedOnce() {
	require.EqualValues(w.t, 1, w.updates.Load())
	require.Equal(w.t, []string{"/", "mwr/mwr"}, []string{w.rights(w.root("alice")), w.rights(w.root("bob"))})
}

// A call fails before or after its effect. The node then either tries again, or crashes and restarts.
func TestFailureAtEachStep(t *testing.T) {
	for _, crash := range []bool{false, true} {
		for at, reached := 1, true; reached; at++ {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, "alice")
				w.putLegacy(onlyBob)
				life, kill := context.WithCancel(t.Context())
				defer kill()
				steps := 0
				w.step = func() error {
					steps++
					if steps != at {
						return nil
					}
					if crash {
						kill()
					}
					return store.Errorf(store.KindTimeout, "test", "step %d", at)
				}
				olddata.Migrate(life, w.node())
				reached = steps >= at
				require.Equal(t, "/", w.rights(w.root("alice")))
				if crash {
					w.migrate()
				}
				w.requireMigratedOnce()
				require.True(t, reached || at > 4, "there are only %d steps", steps)
			})
		}
	}
}

func TestAllNodesMigrateAtOnce(t *testing.T) {
	w := newWorld(t, "alice")
	w.putLegacy(onlyBob)
	var nodes sync.WaitGroup
	for _, cfg := range []olddata.Config{w.node(), w.node(), w.node(), w.node()} {
		nodes.Go(func() { olddata.Migrate(t.Context(), cfg) })
	}
	nodes.Wait()
	w.requireMigratedOnce()
}

func TestConcurrentChangesAreKept(t *testing.T) {
	w := newWorld(t, "alice")
	w.putLegacy(onlyBob)
	stale := w.node()
	w.change(func(s *catalog.Settings) { s.Tags = []catalog.Tag{{Key: "team"}} })
	olddata.Migrate(t.Context(), stale)
	w.requireMigratedOnce()
	require.Len(t, w.resource().Decoded().Tags, 1)

	w.change(func(s *catalog.Settings) { s.Policy = nil })
	olddata.Migrate(t.Context(), stale)
	require.Nil(t, w.resource().Decoded().Policy, "the owner has deleted it")
}

func TestWithoutAQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "alice")
		began := time.Now()
		w.step = func() error {
			if time.Since(began) < time.Hour {
				return store.Errorf(store.KindUnavailable, "test", "no quorum")
			}
			return nil
		}
		w.migrate()
		require.Zero(t, time.Since(began), "there is nothing to migrate")

		w.putLegacy(onlyBob)
		var migration sync.WaitGroup
		migration.Go(w.migrate)
		time.Sleep(time.Minute)
		require.Equal(t, "/", w.rights(w.root("bob")))
		migration.Wait()
		w.requireMigratedOnce()
	})
}

func TestUntranslatablePoliciesAdmitNoMount(t *testing.T) {
	const denial = `,{"Effect":"Deny","Principal":"bob","Action":"*"}` // it grows to five times this size
	for _, legacy := range []string{everybody + ",null", everybody + `,{"Principal":1}`, everybody + strings.Repeat(denial, 300)} {
		w := newWorld(t, "alice")
		w.putLegacy(legacy)
		w.migrate()
		require.Equal(t, document(legacy), w.resource().Decoded().FormerPolicy)
		require.Equal(t, "/", w.rights(w.root("alice")))
	}
}
