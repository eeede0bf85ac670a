// Package iamtest makes callers for the tests of services: users, roles and sessions with given
// policies, and the [World.Matrix] of them that every action must answer in the same way.
package iamtest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/store"
)

// World is the registry of a test, and the service over it.
type World struct {
	T     testing.TB
	Names store.Names
	IAM   *iam.Service
}

// Caller is somebody with credentials.
type Caller struct {
	AccessKey, Secret, Token string
	ARN                      string
}

// Policy returns a policy of an identity with one statement.
func Policy(effect, action, resource string) string {
	return fmt.Sprintf(`{"Version":"2012-10-17","Statement":{"Effect":%q,"Action":%q,"Resource":%q}}`, effect, action, resource)
}

// All allows everything.
var All = Policy("Allow", "*", "*")

// Inline returns permissions that consist of documents.
func Inline(documents ...string) iam.Permissions {
	p := iam.Permissions{Inline: map[string]string{}}
	for i, d := range documents {
		p.Inline[fmt.Sprint("p", i)] = d
	}
	return p
}

// account returns the row of an account, which it makes if there is none.
func (w World) account(name string) store.Name {
	if _, err := w.IAM.CreateAccount(w.T.Context(), name); !store.Is(err, store.KindExists) {
		require.NoError(w.T, err)
	}
	n, err := w.Names.ReadName(w.T.Context(), store.NameAccount, name)
	require.NoError(w.T, err)
	return n
}

func entity(prefix string) iam.Entity {
	id := iam.NewID(prefix)
	return iam.Entity{ID: id, Name: "n" + id, Path: "/", Created: time.Now()}
}

// add stores an entity and returns its ARN.
func (w World) add(account store.Name, kind store.NameKind, word string, e *iam.Entity, row any) string {
	id := iam.AccountID(account.Owner)
	_, err := w.Names.CreateName(w.T.Context(), store.Name{Kind: kind, Name: iam.RowName(id, e.Name), Owner: account.Owner, Attrs: iam.Encode(row)})
	require.NoError(w.T, err)
	return e.ARN(id, word)
}

// Managed makes a managed policy and returns its ARN.
func (w World) Managed(account, document string) string {
	p := &iam.Policy{Entity: entity("ANPA"), Versions: []iam.PolicyVersion{{ID: "v1", Document: document}}, Default: "v1"}
	return w.add(w.account(account), store.NamePolicy, "policy", &p.Entity, p)
}

// Root gives the root of an account another key.
func (w World) Root(account string) Caller {
	a := w.account(account)
	key, err := w.IAM.CreateKey(w.T.Context(), account)
	require.NoError(w.T, err)
	return Caller{AccessKey: key.ID, Secret: key.Secret, ARN: iam.RootARN(iam.AccountID(a.Owner))}
}

// User makes a user with a key.
func (w World) User(account string, p iam.Permissions) Caller {
	a, u := w.account(account), &iam.User{Entity: entity("AIDA"), Permissions: p}
	key, row := w.IAM.NewKey(a, &u.Entity)
	u.Keys = []string{key.ID}
	arn := w.add(a, store.NameUser, "user", &u.Entity, u)
	_, err := w.Names.CreateName(w.T.Context(), row)
	require.NoError(w.T, err)
	return Caller{AccessKey: key.ID, Secret: key.Secret, ARN: arn}
}

// Role makes a role and returns its ARN. Without a trust policy it trusts its account.
func (w World) Role(account, trust string, p iam.Permissions) string {
	a := w.account(account)
	if trust == "" {
		trust = fmt.Sprintf(`{"Statement":{"Effect":"Allow","Action":"sts:*","Principal":{"AWS":%q}}}`, iam.AccountID(a.Owner))
	}
	bound, err := w.IAM.NewResourcePolicy(w.T.Context(), policy.OfTrust, trust)
	require.NoError(w.T, err)
	r := &iam.Role{Entity: entity("AROA"), Permissions: p, Trust: *bound, MaxSession: time.Hour}
	return w.add(a, store.NameRole, "role", &r.Entity, r)
}

// Session makes a session of a role; unless s says otherwise, one called "test" for an hour from now.
func (w World) Session(roleARN string, s iam.Session) Caller {
	role, err := w.IAM.ByARN(w.T.Context(), roleARN)
	require.NoError(w.T, err)
	if s.Name == "" {
		s.Name = "test"
	}
	if s.Issued.IsZero() {
		s.Issued = time.Now()
	}
	if s.Expires.IsZero() {
		s.Expires = s.Issued.Add(time.Hour)
	}
	c, err := w.IAM.Issue(w.T.Context(), role, s)
	require.NoError(w.T, err)
	return Caller{c.AccessKey, c.Secret, c.Token, c.Identity.ARN()}
}

// Identity returns who a caller is now.
func (w World) Identity(c Caller) *iam.Identity {
	who, err := w.IAM.Authenticate(w.T.Context(), c.AccessKey)
	if c.Token != "" {
		who, err = w.IAM.AuthenticateSession(w.T.Context(), c.AccessKey, c.Token, time.Now())
	}
	require.NoError(w.T, err)
	return who
}

// Device gives a user another MFA device.
func (w World) Device(user Caller) iam.Device {
	who := w.Identity(user)
	account := w.account(who.DisplayName)
	d := &iam.DeviceRow{Entity: entity("AMFA"), Enabled: time.Now(), User: who.Principal.Issuer.Name, UserID: who.Principal.ID}
	seed := w.IAM.SeedDevice(account, d)
	return iam.Device{Serial: w.add(account, store.NameDevice, "mfa", &d.Entity, d), Account: account.Name, Seed: seed}
}

// Permit replaces the permissions of a user or role.
func (w World) Permit(arn string, p iam.Permissions) {
	account, word, name, _ := iam.SplitARN(arn)
	var user iam.User
	var role iam.Role
	kind, row := store.NameUser, any(&user)
	if word == "role" {
		kind, row = store.NameRole, &role
	}
	n, err := w.Names.ReadName(w.T.Context(), kind, iam.RowName(account, name))
	require.NoError(w.T, err)
	require.NoError(w.T, iam.Decode(n, row))
	user.Permissions, role.Permissions = p, p
	n.Attrs = iam.Encode(row)
	_, err = w.Names.UpdateName(w.T.Context(), n)
	require.NoError(w.T, err)
}
