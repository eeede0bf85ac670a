package minio

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyAnUnconditionalAllowProvesFullListings(t *testing.T) {
	const all = `{"Effect":"Allow","Action":["s3:Get*"],"Resource":["arn:aws:s3:::*"]`
	for statements, want := range map[string]bool{
		all + `}`:                         true,
		all + `,"Condition":{"Bool":{}}}`: false,
		all + `},{"Effect":"Deny","Action":["s3:PutObject"]}`:    true,
		all + `},{"Effect":"Deny","Action":["s3:*"]}`:            false,
		all + `},{"Effect":"Deny","NotAction":["s3:PutObject"]}`: false,
	} {
		doc := []byte(`{"AccountName":"ann","Policy":{"Statement":[` + statements + `]}}`)
		require.Equal(t, want, AllowsEverywhere(doc, "ann", "s3:GetObjectTagging"), statements)
		require.False(t, AllowsEverywhere(doc, "service-account", "s3:GetObjectTagging"))
	}
}

func TestArchivesAreEqualInAnyOrder(t *testing.T) {
	archive := func(actions, secret string) *Archive {
		return &Archive{policies: map[string]json.RawMessage{"p": []byte(`{"Action":` + actions + `}`)}, users: map[string]user{"ann": {SecretKey: secret}}}
	}
	a := archive(`["a","b"]`, "one")
	require.True(t, a.Equal(archive(`["b", "a"]`, "one")))
	require.False(t, a.Equal(archive(`["a"]`, "one")))
	require.False(t, a.Equal(archive(`["a","b"]`, "two")))
}
