package e2e

import (
	"crypto/rand"
	"encoding/base32"
	"encoding/base64"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/oidc/oidctest"
)

// useIdentitySecrets has a user and the bearer of a web identity get credentials and use them,
// rightly and wrongly. It returns the secrets by name.
func useIdentitySecrets(t *testing.T, root caller) map[string][]byte {
	user := root.as(root.newUser("ann"))
	device := root.query("iam", "CreateVirtualMFADevice", "VirtualMFADeviceName", "phone")
	serial, shown, now := device.field("SerialNumber"), fromBase64(t, device.field("Base32StringSeed")), time.Now()
	seed, err := base32.StdEncoding.DecodeString(string(shown))
	require.NoError(t, err)
	code := func(step time.Duration) string {
		code, err := iam.Device{Seed: string(shown)}.Code(now.Add(step * 30 * time.Second))
		require.NoError(t, err)
		return code
	}
	root.query("iam", "EnableMFADevice", "UserName", "ann", "SerialNumber", serial, "AuthenticationCode1", code(-1), "AuthenticationCode2", code(0)).ok()
	session := user.query("sts", "GetSessionToken", "SerialNumber", serial, "TokenCode", code(1)).session()

	issuer := oidctest.New(t)
	role, token := root.newWebRole("web", issuer, "pod"), issuer.Token("pod", nil)
	untrusted, misdirected := issuer.Token("another pod", nil), issuer.Token("pod", object{"aud": "shop"})
	web := root.logIn(role, token).session()
	root.logIn(role, untrusted).refused("AccessDenied")
	root.logIn(role, misdirected).refused("InvalidIdentityToken")
	root.logIn("no ARN", token).refused("ValidationError")
	root.as(aws.Credentials{}).send("sts", http.MethodGet,
		"/?Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleSessionName=pod&RoleArn="+role+"&WebIdentityToken="+token, "").ok()

	for _, keys := range []aws.Credentials{user.keys, session, web} {
		misuse(t, root.as(keys))
	}
	end := func(token string) []byte { return []byte(token[len(token)-40:]) } // all tokens begin alike
	return map[string][]byte{
		"a user's secret key": []byte(user.keys.SecretAccessKey), "an MFA seed": seed, "an MFA seed as it is shown": shown,
		"a session's secret key": []byte(session.SecretAccessKey), "a session's token": end(session.SessionToken),
		"a role's secret key": []byte(web.SecretAccessKey), "a role's token": end(web.SessionToken),
		"a web identity's token": end(token), "an untrusted token": end(untrusted), "a token for another audience": end(misdirected),
	}
}

// misuse has a caller without permissions refused by every protocol, and then with a wrong secret.
func misuse(t *testing.T, c caller) {
	c.query("sts", "GetCallerIdentity").ok()
	for _, secret := range []string{c.keys.SecretAccessKey, "wrong"} {
		c.keys.SecretAccessKey = secret
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.url+"/secrets/AES256-1?X-Amz-Expires=600", nil)
		require.NoError(t, err)
		presigned, _, err := v4.NewSigner().PresignHTTP(t.Context(), c.keys, r, "UNSIGNED-PAYLOAD", "s3", region, time.Now())
		require.NoError(t, err)
		for _, r := range []reply{
			c.as(aws.Credentials{}).s3(http.MethodGet, strings.TrimPrefix(presigned, c.url), ""),
			c.s3(http.MethodPut, "/another", ""),
			c.query("iam", "CreateUser", "UserName", "bob"),
			c.query("ec2", "DescribeVolumes"),
			c.rpc("kms", "CreateKey", object{}),
			c.efs(http.MethodPost, "file-systems", object{"CreationToken": "files"}),
		} {
			r.refused("")
		}
	}
}

// useKeySecrets has KMS encrypt, decrypt, make a data key, and refuse. It returns the secrets by name.
func useKeySecrets(t *testing.T, root caller) map[string][]byte {
	key, plaintext := root.rpc("kms", "CreateKey", object{}).field("KeyId"), []byte(rand.Text())
	sealed := root.rpc("kms", "Encrypt", object{"KeyId": key, "Plaintext": plaintext}).field("CiphertextBlob")
	require.Equal(t, plaintext, fromBase64(t, root.rpc("kms", "Decrypt", object{"CiphertextBlob": sealed}).field("Plaintext")))
	dataKey := root.rpc("kms", "GenerateDataKey", object{"KeyId": key, "KeySpec": "AES_256"}).field("Plaintext")
	root.rpc("kms", "Encrypt", object{"KeyId": "alias/none", "Plaintext": plaintext}).refused("NotFoundException")
	root.rpc("kms", "Encrypt", object{"KeyId": key, "Plaintext": []byte(strings.Repeat(string(plaintext), 200))}).refused("ValidationException")
	root.rpc("kms", "Encrypt", object{"KeyId": key, "Plaintext": string(plaintext) + "!"}).refused("Exception")
	return map[string][]byte{"a plaintext of KMS": plaintext, "a data key": fromBase64(t, dataKey)}
}

func fromBase64(t *testing.T, text string) []byte {
	b, err := base64.StdEncoding.DecodeString(text)
	require.NoError(t, err)
	return b
}
