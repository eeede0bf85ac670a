package guard

import (
	"cmp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const everybody = `{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"elasticfilesystem:*"}`

func document(statements string) string {
	return `{"Version":"2012-10-17","Statement":[` + statements + `]}`
}

func (w *world) change(f func(*catalog.Settings)) {
	require.NoError(w.t, w.files.Change(w.t.Context(), w.fs, func(s *catalog.Settings) error { f(s); return nil }))
}

// rights returns which of m(ount), w(rite) and r(oot) a caller has, without an access point and, behind
// a slash, through fsap-a.
func (w *world) rights(c iamtest.Caller) string {
	var both []string
	for _, point := range []string{"", "fsap-a"} {
		_, m, err := w.guard.Enter(w.t.Context(), w.Identity(c), origin(), w.fs.ID(), point)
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

// EF-43, EF-44: the caller's policies and the filesystem's together.
func TestPolicies(t *testing.T) {
	w := newWorld(t, toA)
	arn, point := w.fs.ARN(region), w.fs.AccessPointARN(region, "fsap-a")
	through := `{"Effect":"Allow","Action":["elasticfilesystem:ClientMount","elasticfilesystem:ClientWrite"],"Resource":"` + arn + `",
		"Condition":{"StringEquals":{"elasticfilesystem:AccessPointArn":"` + point + `"}}}`
	app := w.Role("alice", "", iamtest.Inline(document(through)))
	callers := map[string]iamtest.Caller{
		"owner": w.Root("alice"), "root": w.Root(iam.RootAccount), "root's user": w.User(iam.RootAccount, iamtest.Inline(iamtest.All)),
		"bare": w.User("alice", iamtest.Inline()), "app": w.Session(app, iam.Session{}),
		"tagged": w.User("alice", iamtest.Inline(document(`{"Effect":"Allow","Action":"elasticfilesystem:ClientMount","Resource":"*","Condition":{"StringEquals":{"aws:ResourceTag/team":"red"}}}`))),
		"bob":    w.Root("bob"), "bob's bare": w.User("bob", iamtest.Inline()), "bob's admin": w.User("bob", iamtest.Inline(iamtest.All)),
	}
	const all = "mwr/mwr"
	for _, x := range []struct {
		name, statements, team string
		want                   map[string]string // all others: nothing
	}{
		{"none", "", "", map[string]string{"owner": all, "root": all, "app": "/mw"}},
		{"tag", "", "red", map[string]string{"owner": all, "root": all, "app": "/mw", "tagged": "m/m"}},
		{
			"a user", `{"Effect":"Allow","Principal":{"AWS":"` + callers["bare"].ARN + `"},"Action":"elasticfilesystem:ClientMount"}`, "",
			map[string]string{"owner": all, "root": all, "app": "/mw", "bare": "m/m"},
		},
		{
			"another account", `{"Effect":"Allow","Principal":{"AWS":"` + callers["bob"].ARN + `"},"Action":"elasticfilesystem:ClientMount","Resource":"` + arn + `"}`, "",
			map[string]string{"owner": all, "root": all, "app": "/mw", "bob": "m/m", "bob's admin": "m/m"},
		},
		{
			"access points only", `{"Effect":"Deny","Principal":"*","Action":"*","Condition":{"Null":{"elasticfilesystem:AccessPointArn":"true"}}},
			{"Effect":"Deny","Principal":{"AWS":"` + app + `"},"Action":"elasticfilesystem:ClientWrite"}`, "",
			map[string]string{"owner": "/mwr", "root": "/mwr", "app": "/m"},
		},
		{"another network", `{"Effect":"Deny","Principal":"*","Action":"*","Condition":{"NotIpAddress":{"aws:SourceIp":"10.1.0.0/16"}}}`, "", nil},
	} {
		var p *iam.ResourcePolicy
		if x.statements != "" {
			var err error
			p, err = w.IAM.NewResourcePolicy(t.Context(), policy.OfFilesystem, document(x.statements))
			require.NoError(t, err)
		}
		w.change(func(s *catalog.Settings) { s.Policy, s.Tags = p, []catalog.Tag{{Key: "Team", Value: x.team}} })
		for name, c := range callers {
			require.Equal(t, cmp.Or(x.want[name], "/"), w.rights(c), "%s: %s", x.name, name)
		}
	}
}

func TestLegacyPolicyAdmitsNoMount(t *testing.T) {
	w := newWorld(t, toA)
	_, mounted := w.mount("")
	w.change(func(s *catalog.Settings) { s.FormerPolicy = document(everybody) })
	for _, account := range []string{"alice", "bob", iam.RootAccount} {
		require.Equal(t, "/", w.rights(w.Root(account)), account)
	}
	require.True(t, store.Is(w.guard.Review(t.Context(), mounted, origin()), store.KindDenied))
	_, _, err := w.guard.Enter(t.Context(), w.alice, origin(), "home", "")
	require.ErrorContains(t, err, "put-file-system-policy")
	_, _, err = w.guard.Enter(t.Context(), w.Identity(w.Root("bob")), origin(), "home", "")
	require.Equal(t, hidden("home"), err)
}

// What a mount was allowed under one grant is not remembered under the next, but its session stays its own.
func TestNarrowedMount(t *testing.T) {
	w := newWorld(t)
	c, m := w.mount("")
	session := w.session(c)
	m.ReadOnly = true
	_, err := c.Renew(t.Context(), &machine.Renew{Session: session})
	require.NoError(t, err)
	reason(t, machine.ReasonReadOnly, w.guard.Store(t.Context(), m))
	mine := w.make(w.inside, w.make(w.inside, machine.Root, "root's", 0), "f", 0)
	_, err = c.Map(t.Context(), mine, 0, 10)
	require.NoError(t, err)
	m.Squash = true
	_, err = c.Map(t.Context(), mine, 0, 10)
	reason(t, machine.ReasonAccess, err)
}
