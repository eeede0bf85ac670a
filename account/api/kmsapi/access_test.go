package kmsapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/kms"
)

var (
	nothing    = iamtest.Inline()
	everything = iamtest.Inline(iamtest.All)
)

// KM-6.
func TestKeyPolicyRules(t *testing.T) {
	e := newEnv(t)
	admin, named := e.User("alice", everything), e.User("alice", nothing)
	key := e.key()
	use := doc{"KeyId": key, "Plaintext": hello}
	require.Equal(t, "[default]", e.ok(admin, "ListKeyPolicies", use).at("PolicyNames"))
	require.Contains(t, e.ok(admin, "GetKeyPolicy", use).at("Policy"), e.alice.ARN)
	e.fails("NotFound", admin, "GetKeyPolicy", doc{"KeyId": key, "PolicyName": "other"})

	put := doc{"KeyId": key, "Policy": policyOf(statement("Allow", named.ARN, "kms:*", nil))}
	require.Contains(t, e.fails("MalformedPolicyDocument", admin, "PutKeyPolicy", put), "will not allow you to update")
	e.fails("MalformedPolicyDocument", admin, "CreateKey", put)
	e.fails("MalformedPolicyDocument", admin, "PutKeyPolicy", doc{"KeyId": key, "Policy": policyOf(statement("Allow", named.ARN+"x", "kms:*", nil))})
	e.fails("LimitExceeded", admin, "PutKeyPolicy", doc{"KeyId": key, "Policy": strings.Repeat(" ", 32<<10) + put.at("Policy")})
	e.ok(admin, "Encrypt", use)
	e.fails("AccessDenied", named, "Encrypt", use)

	put["BypassPolicyLockoutSafetyCheck"] = true
	e.ok(admin, "PutKeyPolicy", put)
	require.Equal(t, put["Policy"], e.ok(named, "GetKeyPolicy", use).at("Policy"))
	e.ok(named, "Encrypt", use)
	e.fails("AccessDenied", admin, "Encrypt", use)
	e.fails("AccessDenied", e.alice, "Encrypt", use)
}

func TestConditions(t *testing.T) {
	e := newEnv(t)
	user := e.User("alice", nothing)
	for _, c := range []struct {
		operator, key, value string
		holds                bool
	}{
		{"StringEquals", "kms:EncryptionContext:Team", "red", true},
		{"StringEquals", "kms:EncryptionContext:Team", "blue", false},
		{"ForAllValues:StringEquals", "kms:EncryptionContextKeys", "Team", true},
		{"ForAllValues:StringEquals", "kms:EncryptionContextKeys", "Other", false},
		{"StringEquals", "kms:CallerAccount", e.Identity(user).AccountID(), true},
		{"StringLike", "kms:ViaService", "*", false},
		{"StringEquals", "kms:KeyOrigin", origin, true},
		{"StringEquals", "kms:KeySpec", symmetric, true},
		{"StringLike", "kms:RequestAlias", "alias/k*", true},
		{"StringEquals", "aws:ResourceTag/env", "prod", true},
		{"StringEquals", "aws:ResourceTag/env", "test", false},
	} {
		key := e.key(statement("Allow", user.ARN, "kms:Encrypt", doc{c.operator: doc{c.key: c.value}}))
		alias := "alias/k" + idOf(key)
		e.ok(e.alice, "CreateAlias", doc{"AliasName": alias, "TargetKeyId": key})
		e.ok(e.alice, "TagResource", doc{"KeyId": key, "Tags": []doc{{"TagKey": "env", "TagValue": "prod"}}})
		out := e.call(user, "Encrypt", doc{"KeyId": alias, "Plaintext": hello, "EncryptionContext": doc{"Team": "red"}})
		require.Equal(t, c.holds, out.at("__type") == "", "%v: %v", c, out)
	}
}

// KM-8.
func TestAcrossAccounts(t *testing.T) {
	e := newEnv(t)
	allowed, other := e.User("bob", everything), e.User("bob", nothing)
	key, private := e.key(statement("Allow", e.bob.ARN, "kms:*", nil)), e.key()
	sealed := doc{"CiphertextBlob": e.encrypt(key, nil)}
	e.ok(allowed, "Decrypt", sealed)
	e.fails("AccessDenied", other, "Decrypt", sealed)
	e.ok(allowed, "DescribeKey", doc{"KeyId": key})
	e.fails("NotFound", allowed, "DescribeKey", doc{"KeyId": idOf(key)})
	e.fails("AccessDenied", allowed, "DisableKey", doc{"KeyId": key})
	e.fails("AccessDenied", allowed, "CreateAlias", doc{"AliasName": "alias/x", "TargetKeyId": key})
	require.Equal(t, "[]", e.ok(allowed, "ListKeys", nil).at("Keys"))

	// A key that is there, disabled, or the cluster's looks like one that is not.
	clusters, err := e.keys.Create(t.Context(), kms.Spec{Alias: "old"})
	require.NoError(t, err)
	e.ok(e.alice, "CreateAlias", doc{"AliasName": "alias/secret", "TargetKeyId": private})
	e.ok(e.alice, "DisableKey", doc{"KeyId": private})
	prefix, _, _ := strings.Cut(private, "key/")
	for _, op := range []string{"DescribeKey", "Encrypt"} {
		absent := e.fails("AccessDenied", allowed, op, doc{"KeyId": prefix + "alias/none", "Plaintext": hello})
		for _, name := range []string{private, prefix + "alias/secret", prefix + kms.S3, clusters.ARN("us-east-1")} {
			require.Equal(t, absent, e.fails("AccessDenied", allowed, op, doc{"KeyId": name, "Plaintext": hello}))
		}
	}
	ofCluster, err := e.keys.Encrypt(t.Context(), clusters.ID, []byte("x"), kms.Use{})
	require.NoError(t, err)
	e.fails("AccessDenied", allowed, "Decrypt", doc{"CiphertextBlob": ofCluster})
	e.fails("NotFound", allowed, "DescribeKey", doc{"KeyId": "alias/old"})
	e.fails("NotFound", allowed, "DescribeKey", doc{"KeyId": kms.Targets})
}

// KM-7, KM-8.
func TestGrants(t *testing.T) {
	e := newEnv(t)
	grantee, retirer, denied := e.User("alice", nothing), e.User("alice", nothing), e.User("alice", nothing)
	key := e.key(statement("Deny", denied.ARN, "kms:Decrypt", nil))
	red, more := doc{"team": "red"}, doc{"team": "red", "x": "y"}
	grant := func(to, constraint string, c doc, operations ...string) doc {
		return doc{"KeyId": key, "Name": "g", "GranteePrincipal": to, "RetiringPrincipal": retirer.ARN, "Operations": operations, "Constraints": doc{constraint: c}}
	}
	may := func(c iamtest.Caller, context doc) bool {
		return e.call(c, "Decrypt", doc{"CiphertextBlob": e.encrypt(key, context), "EncryptionContext": context}).at("Plaintext") == hello
	}
	const subset, equals = "EncryptionContextSubset", "EncryptionContextEquals"

	made := e.ok(e.alice, "CreateGrant", grant(grantee.ARN, equals, red, "Decrypt"))
	require.Equal(t, made, e.ok(e.alice, "CreateGrant", grant(grantee.ARN, equals, red, "Decrypt")), "the same again")
	require.Equal(t, []bool{true, false, false, false}, []bool{may(grantee, red), may(grantee, more), may(grantee, nil), may(retirer, red)})
	e.fails("AccessDenied", grantee, "Encrypt", doc{"KeyId": key, "Plaintext": hello, "EncryptionContext": red})
	listed := e.ok(e.alice, "ListGrants", doc{"KeyId": key})
	require.Equal(t, "red", listed.at("Grants", 0, "Constraints", equals, "team"))
	require.Equal(t, listed, e.ok(e.alice, "ListRetirableGrants", doc{"RetiringPrincipal": retirer.ARN}))
	require.Empty(t, e.ok(e.alice, "ListGrants", doc{"KeyId": key, "GranteePrincipal": retirer.ARN})["Grants"])
	e.fails("AccessDenied", grantee, "RetireGrant", made)
	e.fails("DryRunOperation", retirer, "RetireGrant", doc{"GrantToken": made["GrantToken"], "DryRun": true})
	e.ok(retirer, "RetireGrant", made)
	require.False(t, may(grantee, red))

	made = e.ok(e.alice, "CreateGrant", grant(grantee.ARN, subset, red, "Decrypt", "CreateGrant"))
	require.Equal(t, []bool{true, false}, []bool{may(grantee, more), may(grantee, doc{"team": "blue"})})
	e.fails("AccessDenied", grantee, "CreateGrant", grant(retirer.ARN, subset, red, "Encrypt"))
	e.fails("AccessDenied", grantee, "CreateGrant", grant(retirer.ARN, subset, nil, "Decrypt"))
	e.ok(grantee, "CreateGrant", grant(retirer.ARN, equals, more, "Decrypt"))
	e.ok(e.alice, "RevokeGrant", doc{"KeyId": key, "GrantId": made["GrantId"]})
	e.fails("NotFound", e.alice, "RevokeGrant", doc{"KeyId": key, "GrantId": made["GrantId"]})
	require.Equal(t, []bool{false, true}, []bool{may(grantee, more), may(retirer, more)})

	role, foreign := e.Role("alice", "", nothing), e.User("bob", nothing)
	for _, to := range []string{denied.ARN, role, foreign.ARN} {
		e.ok(e.alice, "CreateGrant", grant(to, subset, nil, "Decrypt"))
	}
	limited := e.Session(role, iam.Session{Policy: iamtest.Policy("Allow", "s3:*", "*")})
	require.Equal(t, []bool{false, true, false, false}, []bool{may(denied, nil), may(e.Session(role, iam.Session{}), nil), may(limited, nil), may(foreign, nil)})
	e.Permit(foreign.ARN, everything)
	require.True(t, may(foreign, nil))

	for _, to := range []string{"*", grantee.ARN + "x", "arn:aws:iam::*:root"} {
		e.fails("InvalidArn", e.alice, "CreateGrant", grant(to, subset, nil, "Decrypt"))
	}
	e.fails("Validation", e.alice, "CreateGrant", grant(grantee.ARN, subset, nil, "Sign"))
	e.fails("InvalidGrantToken", e.alice, "DescribeKey", doc{"KeyId": key, "GrantTokens": []string{"x"}})
}
