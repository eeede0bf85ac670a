package kmsapi

import (
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
)

func decoded(t *testing.T, s string) []byte {
	b, err := base64.StdEncoding.DecodeString(s)
	require.NoError(t, err)
	return b
}

// KM-1, KM-2.
func TestData(t *testing.T) {
	e := newEnv(t)
	key, other, purpose := e.key(), e.key(), doc{"for": "tests"}
	sealed := e.encrypt(idOf(key), purpose)
	out := e.ok(e.alice, "Decrypt", doc{"CiphertextBlob": sealed, "EncryptionContext": purpose})
	require.Equal(t, doc{"KeyId": key, "Plaintext": hello, "EncryptionAlgorithm": symmetric}, out)
	e.fails("InvalidCiphertext", e.alice, "Decrypt", doc{"CiphertextBlob": sealed})
	e.fails("InvalidCiphertext", e.alice, "Decrypt", doc{"CiphertextBlob": hello})
	e.fails("IncorrectKey", e.alice, "Decrypt", doc{"CiphertextBlob": sealed, "EncryptionContext": purpose, "KeyId": other})
	e.fails("DryRunOperation", e.alice, "Decrypt", doc{"CiphertextBlob": sealed, "EncryptionContext": purpose, "DryRun": true})
	e.fails("UnsupportedOperation", e.alice, "Decrypt", doc{"CiphertextBlob": sealed, "Recipient": doc{"AttestationDocument": hello}})
	e.fails("InvalidKeyUsage", e.alice, "Encrypt", doc{"KeyId": key, "Plaintext": hello, "EncryptionAlgorithm": "RSAES_OAEP_SHA_1"})
	e.fails("Validation", e.alice, "Encrypt", doc{"KeyId": key, "Plaintext": make([]byte, 4097)})
	e.fails("Validation", e.alice, "Encrypt", doc{"KeyId": key, "Plaintext": hello, "EncryptionContext": doc{"a": strings.Repeat("x", maxContext)}})
	largest := e.ok(e.alice, "Encrypt", doc{"KeyId": key, "Plaintext": make([]byte, 4096)})
	require.Len(t, decoded(t, e.ok(e.alice, "Decrypt", largest).at("Plaintext")), 4096)

	moved := e.ok(e.alice, "ReEncrypt", doc{"CiphertextBlob": sealed, "SourceEncryptionContext": purpose, "DestinationKeyId": other})
	require.Equal(t, []string{key, other}, []string{moved.at("SourceKeyId"), moved.at("KeyId")})
	require.Equal(t, hello, e.ok(e.alice, "Decrypt", moved).at("Plaintext"))

	for size, in := range map[int]doc{32: {"KeySpec": "AES_256"}, 16: {"KeySpec": "AES_128"}, 1024: {"NumberOfBytes": 1024}} {
		in["KeyId"] = key
		made := e.ok(e.alice, "GenerateDataKey", in)
		require.Len(t, decoded(t, made.at("Plaintext")), size)
		require.Equal(t, made.at("Plaintext"), e.ok(e.alice, "Decrypt", made).at("Plaintext"))
		hidden := e.ok(e.alice, "GenerateDataKeyWithoutPlaintext", in)
		require.NotContains(t, hidden, "Plaintext")
		require.Len(t, decoded(t, e.ok(e.alice, "Decrypt", hidden).at("Plaintext")), size)
	}
	for _, in := range []doc{{}, {"KeySpec": "AES_256", "NumberOfBytes": 32}, {"NumberOfBytes": 0}, {"NumberOfBytes": 1025}} {
		in["KeyId"] = key
		e.fails("Validation", e.alice, "GenerateDataKey", in)
	}
	one, two := e.ok(e.alice, "GenerateRandom", doc{"NumberOfBytes": 20}), e.ok(e.alice, "GenerateRandom", doc{"NumberOfBytes": 20})
	require.Len(t, decoded(t, one.at("Plaintext")), 20)
	require.NotEqual(t, one, two)
}

// KM-4, KM-5.
func TestStates(t *testing.T) {
	e := newEnv(t)
	now := time.Unix(2_000_000_000, 0)
	e.mem.SetClock(func() time.Time { return now })
	key := doc{"KeyId": e.key()}
	sealed := doc{"CiphertextBlob": e.encrypt(key.at("KeyId"), nil)}
	state := func() string { return e.ok(e.alice, "DescribeKey", key).at("KeyMetadata", "KeyState") }

	e.fails("KMSInvalidState", e.alice, "CancelKeyDeletion", key)
	e.ok(e.alice, "DisableKey", key)
	e.fails("Disabled", e.alice, "Decrypt", sealed)
	e.fails("Validation", e.alice, "ScheduleKeyDeletion", doc{"KeyId": key["KeyId"], "PendingWindowInDays": 6})
	require.Equal(t, "2002592000", e.ok(e.alice, "ScheduleKeyDeletion", key).at("DeletionDate"), "30 days")
	require.Equal(t, "PendingDeletion", state())
	e.fails("KMSInvalidState", e.alice, "Decrypt", sealed)
	for _, op := range []string{"EnableKey", "DisableKey", "ScheduleKeyDeletion", "RotateKeyOnDemand", "EnableKeyRotation"} {
		e.fails("KMSInvalidState", e.alice, op, key)
	}
	e.ok(e.alice, "CancelKeyDeletion", key)
	require.Equal(t, "Disabled", state())
	e.ok(e.alice, "EnableKey", key)
	e.ok(e.alice, "Decrypt", sealed)

	e.ok(e.alice, "ScheduleKeyDeletion", doc{"KeyId": key["KeyId"], "PendingWindowInDays": 7})
	now = now.Add(kms.MinWindow)
	require.NoError(t, e.keys.Tidy(t.Context()))
	e.fails("NotFound", e.alice, "DescribeKey", key)
	e.fails("AccessDenied", e.alice, "Decrypt", sealed)
	require.Equal(t, "[]", e.ok(e.alice, "ListKeys", nil).at("Keys"))
}

// KM-3.
func TestRotation(t *testing.T) {
	e := newEnv(t)
	key := doc{"KeyId": e.key()}
	status := func(name string) string { return e.ok(e.alice, "GetKeyRotationStatus", key).at(name) }
	require.Equal(t, "false", status("KeyRotationEnabled"))
	e.ok(e.alice, "EnableKeyRotation", key)
	require.Equal(t, "365", status("RotationPeriodInDays"))
	e.fails("Validation", e.alice, "EnableKeyRotation", doc{"KeyId": key["KeyId"], "RotationPeriodInDays": 89})
	e.ok(e.alice, "DisableKeyRotation", key)
	require.Empty(t, status("NextRotationDate"))

	sealed := e.encrypt(key.at("KeyId"), nil)
	for range 25 {
		e.ok(e.alice, "RotateKeyOnDemand", key)
	}
	e.fails("LimitExceeded", e.alice, "RotateKeyOnDemand", key)
	require.Equal(t, hello, e.ok(e.alice, "Decrypt", doc{"CiphertextBlob": sealed}).at("Plaintext"))
	first := e.ok(e.alice, "ListKeyRotations", doc{"KeyId": key["KeyId"], "Limit": 20})
	rest := e.ok(e.alice, "ListKeyRotations", doc{"KeyId": key["KeyId"], "Marker": first["NextMarker"]})
	require.Len(t, first["Rotations"], 20)
	require.Len(t, rest["Rotations"], 5)
	require.Equal(t, "true false ON_DEMAND", first.at("Truncated")+" "+rest.at("Truncated")+" "+rest.at("Rotations", 0, "RotationType"))
}

func TestDescriptionAndTags(t *testing.T) {
	e := newEnv(t)
	e.fails("UnsupportedOperation", e.alice, "CreateKey", doc{"KeySpec": "RSA_2048"})
	e.fails("Tag", e.alice, "CreateKey", doc{"Tags": []doc{{"TagKey": "aws:x", "TagValue": ""}}})
	key := e.ok(e.alice, "CreateKey", doc{"Tags": []doc{{"TagKey": "a", "TagValue": "1"}, {"TagKey": "b", "TagValue": "2"}}}).at("KeyMetadata", "KeyId")
	e.ok(e.alice, "UpdateKeyDescription", doc{"KeyId": key, "Description": "mine"})
	e.ok(e.alice, "TagResource", doc{"KeyId": key, "Tags": []doc{{"TagKey": "b", "TagValue": ""}, {"TagKey": "c", "TagValue": "3"}}})
	e.ok(e.alice, "UntagResource", doc{"KeyId": key, "TagKeys": []string{"a", "z"}})
	var many []doc
	for i := range 49 {
		many = append(many, doc{"TagKey": strings.Repeat("t", i+1), "TagValue": ""})
	}
	e.fails("LimitExceeded", e.alice, "TagResource", doc{"KeyId": key, "Tags": many})
	require.Equal(t, "[map[TagKey:b TagValue:] map[TagKey:c TagValue:3]]", e.ok(e.alice, "ListResourceTags", doc{"KeyId": key}).at("Tags"))
	require.Equal(t, "mine", e.ok(e.alice, "DescribeKey", doc{"KeyId": key}).at("KeyMetadata", "Description"))
	require.Len(t, e.ok(e.alice, "ListKeys", nil)["Keys"], 1, "what was refused made nothing")
}

// KM-9.
func TestAliases(t *testing.T) {
	e := newEnv(t)
	one, two := idOf(e.key()), idOf(e.key())
	bobs := e.ok(e.bob, "CreateKey", nil).at("KeyMetadata", "KeyId")
	mine := doc{"KeyId": "alias/mine"}
	e.ok(e.alice, "CreateAlias", doc{"AliasName": "alias/mine", "TargetKeyId": one})
	e.fails("AlreadyExists", e.alice, "CreateAlias", doc{"AliasName": "alias/mine", "TargetKeyId": two})
	e.fails("NotFound", e.bob, "DescribeKey", mine)
	e.ok(e.bob, "CreateAlias", doc{"AliasName": "alias/mine", "TargetKeyId": bobs})
	for _, name := range []string{"mine", "alias/aws/s3", "alias/a b"} {
		e.fails("InvalidAliasName", e.alice, "CreateAlias", doc{"AliasName": name, "TargetKeyId": one})
	}
	e.fails("NotFound", e.alice, "DisableKey", mine)
	e.fails("NotFound", e.alice, "UpdateAlias", doc{"AliasName": "alias/mine", "TargetKeyId": bobs})
	e.ok(e.alice, "UpdateAlias", doc{"AliasName": "alias/mine", "TargetKeyId": two})
	require.Equal(t, two, e.ok(e.alice, "DescribeKey", mine).at("KeyMetadata", "KeyId"))
	require.Equal(t, bobs, e.ok(e.bob, "DescribeKey", mine).at("KeyMetadata", "KeyId"))

	managed := e.ok(e.alice, "DescribeKey", doc{"KeyId": kms.S3})
	require.Equal(t, "AWS", managed.at("KeyMetadata", "KeyManager"))
	id := managed.at("KeyMetadata", "KeyId")
	require.NotEqual(t, id, e.ok(e.bob, "DescribeKey", doc{"KeyId": kms.S3}).at("KeyMetadata", "KeyId"))
	for _, op := range []string{"Encrypt", "DisableKey", "ScheduleKeyDeletion", "PutKeyPolicy"} {
		e.fails("AccessDenied", e.alice, op, doc{"KeyId": id, "Plaintext": hello, "Policy": "{}"})
	}
	e.fails("InvalidAliasName", e.alice, "DeleteAlias", doc{"AliasName": kms.S3})

	require.Len(t, e.ok(e.alice, "ListAliases", nil)["Aliases"], 2)
	listed := e.ok(e.alice, "ListAliases", doc{"KeyId": two})
	require.Len(t, listed["Aliases"], 1)
	e.encrypt(listed.at("Aliases", 0, "AliasArn"), nil)
	e.ok(e.alice, "DeleteAlias", doc{"AliasName": "alias/mine"})
	e.fails("NotFound", e.alice, "DescribeKey", mine)
}
