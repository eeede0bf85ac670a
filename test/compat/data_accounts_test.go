package compat

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"
)

// keyAlias names the KMS key that protects objects, the encrypted volume and the encrypted
// filesystem. Every round rotates it.
const keyAlias = "kept"

// user is an IAM user whose policy allows listing plainBucket and nothing else.
type user struct {
	Name string
	Key  accessKey
}

// ciphertext is what KMS returned for a plaintext. The field names are those of the KMS API.
type ciphertext struct{ Plaintext, CiphertextBlob []byte }

func (c *cluster) iam(t *testing.T, action string, parameters url.Values) []byte {
	t.Helper()
	body := "Version=2010-05-08&Action=" + action + "&" + parameters.Encode()
	status, reply := c.send(t, "iam", http.MethodPost, "/", body, "Content-Type", "application/x-www-form-urlencoded")
	require.Equal(t, http.StatusOK, status, reply)
	return []byte(reply)
}

func (c *cluster) kms(t *testing.T, action string, request map[string]any) (out ciphertext) {
	t.Helper()
	body, err := json.Marshal(request)
	require.NoError(t, err)
	status, reply := c.send(t, "kms", http.MethodPost, "/", string(body),
		"Content-Type", "application/x-amz-json-1.1", "X-Amz-Target", "TrentService."+action)
	require.Equal(t, http.StatusOK, status, reply)
	require.NoError(t, json.Unmarshal([]byte(reply), &out))
	return out
}

func (inv *inventory) writeAccounts(t *testing.T, c *cluster) {
	name := fmt.Sprint("user", inv.Round)
	c.iam(t, "CreateUser", url.Values{"UserName": {name}})
	c.iam(t, "PutUserPolicy", url.Values{"UserName": {name}, "PolicyName": {"list"}, "PolicyDocument": {
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::` + plainBucket + `"}]}`,
	}})
	var created struct {
		ID     string `xml:"CreateAccessKeyResult>AccessKey>AccessKeyId"`
		Secret string `xml:"CreateAccessKeyResult>AccessKey>SecretAccessKey"`
	}
	require.NoError(t, xml.Unmarshal(c.iam(t, "CreateAccessKey", url.Values{"UserName": {name}}), &created))
	inv.Users = append(inv.Users, user{name, accessKey(created)})

	c.run(t, "key", "rotate", keyAlias)
	secret := content(inv.Round, 64)
	out := c.kms(t, "Encrypt", map[string]any{"KeyId": "alias/" + keyAlias, "Plaintext": secret})
	inv.Ciphertexts = append(inv.Ciphertexts, ciphertext{secret, out.CiphertextBlob})
}

func (inv *inventory) verifyAccounts(t *testing.T, c *cluster) {
	var listed struct {
		Names []string `xml:"ListUsersResult>Users>member>UserName"`
	}
	require.NoError(t, xml.Unmarshal(c.iam(t, "ListUsers", nil), &listed))
	require.Len(t, listed.Names, len(inv.Users))
	for _, u := range inv.Users {
		require.Contains(t, listed.Names, u.Name)
		eventually(t, func() error { // a new access key takes a moment to reach all gateways
			_, err := c.sdk(u.Key).ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: aws.String(plainBucket)})
			return err
		})
		_, err := c.sdk(u.Key).ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: aws.String(lockedBucket)})
		require.ErrorContains(t, err, "AccessDenied", u.Name)
	}
	for _, want := range inv.Ciphertexts {
		require.Equal(t, want.Plaintext, c.kms(t, "Decrypt", map[string]any{"CiphertextBlob": want.CiphertextBlob}).Plaintext)
	}
}
