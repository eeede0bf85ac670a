package kmsapi

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/iamtest"
)

// TestMatrix has every caller of the matrix try every operation, signed in both ways. One input
// serves all operations, since each ignores what is not its own.
func TestMatrix(t *testing.T) {
	e := newEnv(t)
	for _, op := range e.handler.Names() {
		t.Run(op, func(t *testing.T) {
			e := newEnv(t)
			actions := []string{"kms:" + op}
			if op == "ReEncrypt" {
				actions = []string{"kms:ReEncryptTo", "kms:ReEncryptFrom"}
			}
			cases := e.Matrix("alice", actions...)
			for _, presign := range []bool{false, true} {
				var in doc
				for _, c := range cases {
					if e.presign = presign; in == nil {
						in = e.inputOf(op)
					}
					got := e.call(c.Caller, op, in)
					switch exception := got.at("__type"); {
					case c.Want == iamtest.Allowed:
						require.Empty(t, exception, "%s: %v", c.Name, got)
						in = nil
					case c.Want == iamtest.Unauthenticated:
						require.Regexp(t, "^(InvalidSignature|UnrecognizedClient|ExpiredToken)Exception$", exception, c.Name)
					case c.Want == iamtest.Stranger && ofOwnAccount[op] != nil:
						require.Equal(t, ofOwnAccount[op], exception, "%s: %v", c.Name, got)
						require.NotContains(t, got.at(), idOf(in.at("TargetKeyId")))
					default:
						require.Equal(t, "AccessDeniedException", exception, "%s: %v", c.Name, got)
					}
				}
			}
		})
	}
}

// ofOwnAccount is how the operations answer a stranger that are about the caller's account.
var ofOwnAccount = doc{
	"CreateKey": "", "GenerateRandom": "", "ListKeys": "",
	"DeleteAlias": "NotFoundException", "UpdateAlias": "NotFoundException", "ListRetirableGrants": "InvalidArnException",
}

// inputOf makes a key of alice in the state that an operation needs, and returns its input.
func (e *env) inputOf(op string) doc {
	key := e.key()
	in := doc{
		"KeyId": key, "TargetKeyId": key, "DestinationKeyId": key, "AliasName": "alias/a" + idOf(key)[:13], "Description": "d",
		"Plaintext": hello, "NumberOfBytes": 8, "GranteePrincipal": e.bob.ARN, "RetiringPrincipal": e.alice.ARN, "Operations": []string{"Decrypt"},
	}
	switch op {
	case "CancelKeyDeletion":
		e.ok(e.alice, "ScheduleKeyDeletion", in)
	case "DeleteAlias", "UpdateAlias":
		e.ok(e.alice, "CreateAlias", in)
	case "Decrypt", "ReEncrypt":
		in["CiphertextBlob"] = e.encrypt(key, nil)
	case "RetireGrant", "RevokeGrant":
		in["GrantId"] = e.ok(e.alice, "CreateGrant", in).at("GrantId")
	case "PutKeyPolicy":
		maps.Copy(in, e.ok(e.alice, "GetKeyPolicy", in))
	case "TagResource", "UntagResource":
		in["Tags"], in["TagKeys"] = []doc{{"TagKey": "a", "TagValue": ""}}, []string{"a"}
	}
	return in
}

func TestFeatures(t *testing.T) { iamtest.Documented(t, "kms", newEnv(t).handler.Names()) }
