package kmsapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/iamtest"
)

func TestPoliciesTestTheAliasesOfAKey(t *testing.T) {
	e := newEnv(t)
	byAlias := doc{"ForAnyValue:StringLike": doc{"kms:ResourceAliases": "alias/prod-*"}}
	free := e.User("alice", everything)
	limited := e.User("alice", iamtest.Inline(iamtest.All, policyOf(doc{"Effect": "Deny", "Action": "kms:*", "Resource": "*", "Condition": byAlias})))
	for alias, c := range map[string]struct {
		key string
		who iamtest.Caller
	}{
		"alias/prod-1": {e.key(), limited},
		"alias/prod-2": {e.key(statement("Deny", free.ARN, "kms:Encrypt", byAlias)), free},
	} {
		use := doc{"KeyId": c.key, "Plaintext": hello}
		e.ok(c.who, "Encrypt", use)
		e.ok(e.alice, "CreateAlias", doc{"AliasName": alias, "TargetKeyId": c.key})
		e.fails("AccessDenied", c.who, "Encrypt", use)
		e.ok(e.alice, "DeleteAlias", doc{"AliasName": alias})
		e.ok(c.who, "Encrypt", use)
	}
}

func TestUnknownRestrictionsAreRejected(t *testing.T) {
	e := newEnv(t)
	typo := policyOf(statement("Deny", "*", "kms:Decrypt", doc{"StringEquals": doc{"kms:ViaServices": "x"}}))
	require.Contains(t, e.fails("MalformedPolicyDocument", e.alice, "CreateKey", doc{"Policy": typo}), "kms:viaservices")
	grant := doc{"KeyId": e.key(), "GranteePrincipal": e.bob.ARN, "Operations": []string{"Decrypt"}, "Constraints": doc{"EncryptionContext": doc{"a": "b"}}}
	require.Contains(t, e.fails("Serialization", e.alice, "CreateGrant", grant), "EncryptionContext")
}
