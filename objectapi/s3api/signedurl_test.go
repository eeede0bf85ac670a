package s3api

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/signedurl"
)

// urlSigner signs as CloudFront's clients do.
type urlSigner struct {
	id  string
	key crypto.Signer
}

func (e *env) signer(name, prefix string) urlSigner {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(e.t, err)
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	require.NoError(e.t, err)
	b, err := e.gateway.buckets.Read(e.t.Context(), name)
	require.NoError(e.t, err)
	added, err := signedurl.Add(e.t.Context(), e.gateway.buckets, b, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}), prefix)
	require.NoError(e.t, err)
	return urlSigner{added.ID, key}
}

func cloudFront64(b []byte) string {
	return strings.NewReplacer("+", "-", "=", "_", "/", "~").Replace(b64(b))
}

func (s urlSigner) params(policy string, hash crypto.Hash) string {
	h := hash.New()
	h.Write([]byte(policy))
	signature, _ := s.key.Sign(rand.Reader, h.Sum(nil), hash)
	return "&Signature=" + cloudFront64(signature) + "&Key-Pair-Id=" + s.id
}

// canned returns the parameters for one URL.
func (s urlSigner) canned(url string, until time.Time) string {
	policy := fmt.Sprintf(`{"Statement":[{"Resource":"%s","Condition":{"DateLessThan":{"AWS:EpochTime":%d}}}]}`, url, until.Unix())
	return fmt.Sprint("Expires=", until.Unix(), s.params(policy, crypto.SHA1))
}

// custom returns the parameters for a pattern, good for an hour and under further conditions.
func (s urlSigner) custom(resource, conditions string) string {
	policy := fmt.Sprintf(`{"Statement":[{"Resource":"%s","Condition":{"DateLessThan":{"AWS:EpochTime":%d}%s}}]}`, resource, time.Now().Unix()+3600, conditions)
	return "Policy=" + cloudFront64([]byte(policy)) + s.params(policy, crypto.SHA256) + "&Hash-Algorithm=SHA256"
}

func TestSignedURLs(t *testing.T) {
	e := newEnv(t)
	b := e.bucket("media")
	for _, key := range []string{"videos/a b", "videos/other", "secret"} {
		e.put(b, key, []byte("the "+key))
	}
	e.put(e.bucket("another"), "videos/other", []byte("x"))
	s, base, soon := e.signer(b, "videos/"), e.server.URL, time.Now().Add(time.Hour)
	stranger := e.signer("another", "")
	stranger.id = s.id
	one, all := s.canned(base+"/media/videos/a%20b", soon), s.custom("*", "")
	const download = "/media/videos/other?response-content-disposition=attachment&x=1"

	for target, want := range map[string]string{
		"/media/videos/a%20b?" + one:                   "the videos/a b",
		download + "&" + s.canned(base+download, soon): "the videos/other",
		download + "&" + s.custom(base+download, ""):   "the videos/other",
		"/media/videos/other?" + all:                   "the videos/other",
		"/media/videos/other?" + s.custom(base+"/media/videos/*", `,"IpAddress":{"AWS:SourceIp":"127.0.0.0/8"}`): "the videos/other",
		"/media/videos/missing?" + all: "NoSuchKey",

		"/media/videos/other?" + one:                                                                                "does not match this URL",
		"/media/videos/a%20b?response-content-type=text/html&" + one:                                                "does not match this URL",
		"/media/videos/a%20b?" + strings.Replace(one, "Expires=", "Expires=1", 1):                                   "does not match this URL",
		"/media/videos/other?" + stranger.custom("*", ""):                                                           "does not match this URL",
		"/media/videos/a%20b?Expires=9999999999&" + one:                                                             "twice",
		"/media/videos/other?Key-Pair-Id=" + s.id:                                                                   "needs a Signature",
		"/media/videos/other?" + s.canned(base+"/media/videos/other", time.Now().Add(-time.Second)):                 "Request has expired",
		"/media/videos/other?" + s.custom("*", fmt.Sprintf(`,"DateGreaterThan":{"AWS:EpochTime":%d}`, soon.Unix())): "not valid yet",
		"/media/videos/other?" + s.custom("*", `,"IpAddress":{"AWS:SourceIp":"192.0.2.0/24"}`):                      "another network",
		"/media/videos/other?" + s.custom("*", `,"OnlyOnMondays":true`):                                             "must be one statement",
		"/media/videos/other?" + s.custom(base+"/media/videos/a*", ""):                                              "another URL",
		"/media/secret?" + all:                      "outside the signer's prefix",
		"/media/videos/../secret?" + all:            "NoSuchKey",
		"/another/videos/other?" + all:              "no signer",
		"/media?" + all:                             "can only read",
		"/media/videos/other?acl&" + all:            "can only read",
		"/media/videos/other?versionId=null&" + all: "can only read",
	} {
		resp, body := e.send(e.rawRequest(get, target, nil))
		require.Contains(t, body, want, target)
		require.Equal(t, strings.HasPrefix(want, "the "), resp.StatusCode == http.StatusOK, target)
	}
	answer := func(method string) int {
		resp, _ := e.send(e.rawRequest(method, "/media/videos/other?"+all, nil))
		return resp.StatusCode
	}
	for method, want := range map[string]int{head: 200, put: 403, remove: 403} {
		require.Equal(t, want, answer(method), method)
	}

	e.configure("/media?policy", `{"Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::media/*"}]}`)
	require.Equal(t, http.StatusForbidden, answer(get), "the policy of the bucket holds")
	e.raw(remove, "/media?policy", nil)
	require.Equal(t, http.StatusOK, answer(get))
	media, err := e.gateway.buckets.Read(t.Context(), b)
	require.NoError(t, err)
	require.NoError(t, signedurl.Remove(t.Context(), e.gateway.buckets, media, s.id))
	require.Equal(t, http.StatusForbidden, answer(get))
}
