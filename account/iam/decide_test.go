package iam_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func world(t testing.TB) iamtest.World {
	names := memstore.New()
	return iamtest.World{T: t, Names: names, IAM: iam.New(names, [32]byte{1})}
}

func resourcePolicy(w iamtest.World, statements ...string) *policy.Policy {
	stored, err := w.IAM.NewResourcePolicy(w.T.Context(), policy.OfBucket, `{"Version":"2012-10-17","Statement":[`+strings.Join(statements, ",")+`]}`)
	require.NoError(w.T, err)
	p, err := stored.Compile(policy.OfBucket)
	require.NoError(w.T, err)
	return p
}

func to(effect, principal string) string {
	return fmt.Sprintf(`{"Effect":%q,"Principal":{"AWS":%q},"Action":"*","Resource":"*"}`, effect, principal)
}

// The whole space of the evaluation's order, against the rules as AWS words them.
func TestEvaluationOrder(t *testing.T) {
	w := world(t)
	documents := map[string]string{"allow": iamtest.All, "deny": iamtest.Policy("Deny", "*", "*"), "silent": iamtest.Policy("Allow", "other:*", "*")}
	home, away := w.Identity(w.Root("home")), w.Identity(w.Root("away"))
	asked := 0
	for own, ownDoc := range documents {
		for _, boundary := range []string{"", "allow", "deny", "silent"} {
			for _, session := range []string{"", "allow", "deny", "silent"} {
				p := iamtest.Inline(ownDoc)
				if boundary != "" {
					p.Boundary = w.Managed("home", documents[boundary])
				}
				role := w.Role("home", "", p)
				who := w.Identity(w.Session(role, iam.Session{Policy: documents[session]}))
				for resource, statement := range map[string]string{
					"none": to("Allow", away.ARN()), "account": to("Allow", home.ARN()), "role": to("Allow", role), "session": to("Allow", who.ARN()),
					"everyone": to("Allow", "*"), "deny": to("Allow", "*") + "," + to("Deny", home.ARN()),
				} {
					r := &iam.Request{Action: "s3:GetObject", Resource: "arn:aws:s3:::b/k", Policy: resourcePolicy(w, statement)}
					denied := own == "deny" || boundary == "deny" || session == "deny" || resource == "deny"
					limits := boundary != "silent" && session != "silent"
					itself := own == "allow" && limits
					direct := resource == "session" || resource == "everyone" || resource == "role" && limits
					for _, c := range []struct {
						owner string
						rules bool
						want  bool
					}{
						{home.CanonicalID, false, itself || direct},
						{home.CanonicalID, true, itself && resource != "none" || direct},
						{away.CanonicalID, false, itself && resource != "none"},
					} {
						r.Owner, r.PolicyRules = c.owner, c.rules
						v := who.Decide(r)
						require.Equal(t, c.want && !denied, v.Allowed(), "own %s, boundary %s, session %s, resource %s, %+v", own, boundary, session, resource, c)
						require.Equal(t, denied, v.Decision == policy.Deny)
						asked++
					}
				}
			}
		}
	}
	require.Equal(t, 3*4*4*6*3, asked)
}

func TestRootsAndStrangers(t *testing.T) {
	w := world(t)
	root, other, user := w.Identity(w.Root("home")), w.Identity(w.Root("away")), w.Identity(w.User("home", iamtest.Inline()))
	may := func(who *iam.Identity, rules bool, statements ...string) bool {
		r := &iam.Request{Action: "s3:GetObject", Resource: "*", Owner: root.CanonicalID, PolicyRules: rules}
		if statements != nil {
			r.Policy = resourcePolicy(w, statements...)
		}
		return who.Decide(r).Allowed()
	}
	require.True(t, may(root, false))
	require.False(t, may(root, true), "a key's policy rules the root too")
	require.False(t, may(root, false, to("Deny", root.ARN())))
	require.False(t, may(other, false))
	require.True(t, may(other, false, to("Allow", other.AccountID())))
	require.True(t, may(user, false, to("Allow", user.ARN())))
	require.False(t, may(user, false, to("Allow", root.ARN())), "naming the account only delegates")
	require.False(t, may(nil, false))
	require.True(t, may(nil, false, to("Allow", "*")))

	allBut := func(name string) string { return strings.Replace(to("Deny", name), "Principal", "NotPrincipal", 1) }
	require.True(t, may(user, false, to("Allow", "*"), allBut(user.ARN())))
	require.False(t, may(user, false, to("Allow", "*"), allBut(root.ARN())))

	require.False(t, w.Identity(w.User(iam.RootAccount, iamtest.Inline(iamtest.All))).Root())
	require.True(t, w.Identity(w.Root(iam.RootAccount)).Root())
}

func TestTheMatrixIsWhatItSays(t *testing.T) {
	w := world(t)
	owner := w.Identity(w.Root("home")).CanonicalID
	for _, c := range w.Matrix("home", "s3:GetObject") {
		if c.Want != iamtest.Unauthenticated {
			v := w.Identity(c.Caller).Decide(&iam.Request{Action: "s3:GetObject", Resource: "*", Owner: owner})
			require.Equal(t, c.Want == iamtest.Allowed, v.Allowed(), c.Name)
		}
	}
}

func TestTagsAndVariables(t *testing.T) {
	w := world(t)
	role := w.Role("home", "", iamtest.Inline(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"*",
		"Resource":"arn:aws:s3:::b/${aws:PrincipalTag/Team}/*",
		"Condition":{"StringEquals":{"aws:ResourceTag/env":"${aws:PrincipalTag/env}"},"Bool":{"aws:SecureTransport":"true"}}}}`))
	who := w.Identity(w.Session(role, iam.Session{Tags: map[string]string{"team": "red", "Env": "prod"}}))
	ask := func(key, env string, secure bool) iam.Explanation {
		keys := iam.Keys{}.ResourceTags(map[string]string{"env": env})
		return who.Explain(&iam.Request{Action: "s3:GetObject", Resource: "arn:aws:s3:::b/" + key, Keys: keys, Origin: &iam.Origin{Secure: secure}})
	}
	require.True(t, ask("red/x", "prod", true).Allowed())
	for why, e := range map[string]iam.Explanation{
		"it is about other resources":                                  ask("blue/x", "prod", true),
		`StringEquals of aws:resourcetag/env does not hold for "test"`: ask("red/x", "test", true),
		`Bool of aws:securetransport does not hold for "false"`:        ask("red/x", "prod", false),
	} {
		require.False(t, e.Allowed())
		require.Equal(t, why, e.Policies[0].Steps[0].Why)
		require.Contains(t, e.Sentence, "because no identity-based policy allows the s3:GetObject action")
	}
}

// ID-3, ID-5: a session ends with its time, its parent and its parent's key, and never may more.
func TestSessionsNeverExceedTheirParent(t *testing.T) {
	w, ctx, now := world(t), t.Context(), time.Now()
	user := w.User("home", iamtest.Inline(iamtest.Policy("Allow", "s3:*", "*"), iamtest.Policy("Allow", "iam:*", "*")))
	issue := func(s iam.Session) iam.Credentials {
		s.Issued, s.Expires = now, now.Add(time.Hour)
		c, err := w.IAM.Issue(ctx, w.Identity(user), s)
		require.NoError(t, err)
		return c
	}
	may := func(c iam.Credentials, action string) bool {
		who, err := w.IAM.AuthenticateSession(ctx, c.AccessKey, c.Token, now)
		require.NoError(t, err)
		require.Equal(t, c.Secret, who.Secret)
		return who.Decide(&iam.Request{Action: action, Resource: "*"}).Allowed()
	}
	plain, federated := issue(iam.Session{}), issue(iam.Session{Name: "guest", Policy: iamtest.All})
	for _, c := range []iam.Credentials{plain, federated} {
		require.True(t, may(c, "s3:GetObject"))
		require.False(t, may(c, "kms:Decrypt"))
		require.False(t, may(c, "iam:CreateAccessKey"))
		require.NotContains(t, c.Token, c.Secret)
	}
	require.True(t, may(issue(iam.Session{MFA: now}), "iam:CreateAccessKey"))
	require.False(t, may(issue(iam.Session{Name: "guest"}), "s3:GetObject"), "a federated user without a policy")
	require.False(t, may(issue(iam.Session{Name: "guest", PolicyARNs: []string{"arn:aws:iam::aws:policy/Gone"}}), "s3:GetObject"))
	_, err := w.IAM.Issue(ctx, plain.Identity, iam.Session{Expires: now.Add(2 * time.Hour)})
	require.True(t, store.Is(err, store.KindInvalid), "a session cannot prolong itself")

	w.Permit(user.ARN, iamtest.Inline())
	require.False(t, may(federated, "s3:GetObject"))
	_, err = w.IAM.AuthenticateSession(ctx, plain.AccessKey, plain.Token, now.Add(time.Hour))
	require.Equal(t, iam.ReasonExpired, store.ReasonOf(err))
	require.NoError(t, w.IAM.RemoveKey(ctx, user.AccessKey))
	_, err = w.IAM.AuthenticateSession(ctx, plain.AccessKey, plain.Token, now)
	require.True(t, store.Is(err, store.KindNotFound))
}

func TestTokensCannotBeForged(t *testing.T) {
	w, now := world(t), time.Now()
	c := w.Session(w.Role("home", "", iamtest.Inline()), iam.Session{})
	w.Identity(c)
	refused := func(s *iam.Service, key, token string) {
		_, err := s.AuthenticateSession(t.Context(), key, token, now)
		require.Equal(t, iam.ReasonToken, store.ReasonOf(err))
	}
	for i := range c.Token {
		refused(w.IAM, c.AccessKey, c.Token[:i])
		refused(w.IAM, c.AccessKey, c.Token[:i]+string(c.Token[i]^1)+c.Token[i+1:])
	}
	refused(w.IAM, "ASIAOTHER", c.Token)
	refused(iam.New(w.Names, [32]byte{2}), c.AccessKey, c.Token)
}

func TestANamesakeInheritsNothing(t *testing.T) {
	w, ctx := world(t), t.Context()
	arn := w.Role("home", "", iamtest.Inline())
	old, p := w.Session(arn, iam.Session{}), resourcePolicy(w, to("Allow", arn))
	r := &iam.Request{Action: "s3:GetObject", Resource: "*", Policy: p}
	require.True(t, w.Identity(old).Decide(r).Allowed())

	account, _, name, _ := iam.SplitARN(arn)
	n, err := w.Names.ReadName(ctx, store.NameRole, iam.RowName(account, name))
	require.NoError(t, err)
	var role iam.Role
	require.NoError(t, iam.Decode(n, &role))
	require.NoError(t, w.Names.DeleteName(ctx, n.Kind, n.Name, n.Gen))
	role.ID = iam.NewID("AROA")
	n.Attrs = iam.Encode(role)
	_, err = w.Names.CreateName(ctx, n)
	require.NoError(t, err)

	require.False(t, w.Identity(w.Session(arn, iam.Session{})).Decide(r).Allowed())
	_, err = w.IAM.AuthenticateSession(ctx, old.AccessKey, old.Token, time.Now())
	require.True(t, store.Is(err, store.KindNotFound))

	for _, nobody := range []string{arn + "x", "123456789012", "arn:aws:iam::" + account + ":group/x", "ann"} {
		_, err = w.IAM.NewResourcePolicy(ctx, policy.OfBucket, `{"Statement":`+to("Deny", nobody)+`}`)
		require.Equal(t, iam.ReasonMalformedPolicy, store.ReasonOf(err), nobody)
	}
}
