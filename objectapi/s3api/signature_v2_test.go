package s3api

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
)

func signV2(key iam.Key, toSign string) string {
	mac := hmac.New(sha1.New, []byte(key.Secret))
	mac.Write([]byte(toSign))
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// headerV2 signs a request. rest is the string to sign after the date.
func headerV2(r *http.Request, key iam.Key, rest string) *http.Request {
	date := time.Now().UTC().Format(http.TimeFormat)
	r.Header.Set("Date", date)
	r.Header.Set("Authorization", "AWS "+key.ID+":"+signV2(key, r.Method+"\n\n\n"+date+"\n"+rest))
	return r
}

// queryV2 returns the parameters of a presigned URL.
func queryV2(key iam.Key, method string, life time.Duration, rest string) string {
	expires := fmt.Sprint(time.Now().Add(life).Unix())
	return url.Values{"AWSAccessKeyId": {key.ID}, "Expires": {expires}, "Signature": {signV2(key, method+"\n\n\n"+expires+"\n"+rest)}}.Encode()
}

func (e *env) requireCode(want string, r *http.Request) string {
	e.t.Helper()
	_, body := e.send(r)
	require.Equal(e.t, want, element(body, "Code"), "%s %s: %s", r.Method, r.URL, body)
	return body
}

func TestSignatureV2(t *testing.T) {
	e := newEnv(t)
	alice, _, _ := e.cast()
	link := "/bkt/a%20b?x-amz-meta-color=red&" + queryV2(e.key, put, time.Minute, "x-amz-meta-color:red\n/bkt/a%20b")
	e.requireCode("", e.rawRequest(put, link, strings.NewReader("data")))
	resp, body := e.send(headerV2(e.rawRequest(get, "/bkt/a%20b?response-content-type=text%2Fx", nil), e.key, "/bkt/a%20b?response-content-type=text/x"))
	require.Equal(t, []string{"data", "red", "text/x"}, []string{body, resp.Header.Get("X-Amz-Meta-Color"), resp.Header.Get("Content-Type")})
	require.Contains(t, e.requireCode("", headerV2(e.rawRequest(get, "/bkt?list-type=2", nil), e.key, "/bkt/")), "<Key>a b</Key>")
	hosted := headerV2(e.rawRequest(get, "/a%20b", nil), e.key, "/bkt/a%20b")
	hosted.Host = "bkt.s3.test"
	require.Equal(t, "data", e.requireCode("", hosted))

	// A link allows exactly what was signed.
	for _, more := range []string{"&acl", "&retention", "&legal-hold", "&renameObject", "&x-amz-acl=public-read", "&x-amz-meta-color=red"} {
		e.requireCode("SignatureDoesNotMatch", e.rawRequest(put, link+more, nil))
	}
	e.requireCode("SignatureDoesNotMatch", e.rawRequest(put, link, nil, "X-Amz-Copy-Source", "bkt/other"))
	e.requireCode("AccessDenied", e.rawRequest(get, "/bkt/a%20b?"+queryV2(e.key, get, -time.Minute, "/bkt/a%20b"), nil))

	policy := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, `{"expiration":%q,"conditions":[{"bucket":"bkt"},{"key":"f"}]}`, time.Now().Add(time.Hour).UTC().Format(time.RFC3339)))
	for secret, status := range map[string]int{e.key.Secret: 204, "another secret": 403} {
		resp, body = e.sendForm("bkt", makeForm(t, []byte("x"), "key", "f", "AWSAccessKeyId", e.key.ID, "policy", policy, "signature", signV2(iam.Key{Secret: secret}, policy)))
		require.Equal(t, status, resp.StatusCode, body)
	}

	for _, condition := range []string{`"StringEquals":{"s3:signatureversion":"AWS"}`, `"NumericGreaterThan":{"s3:signatureAge":600000}`} {
		alice.setPolicy(deny("*", "GetObject", "/*", condition))
		alice.can("GET /bkt/f", "")
		e.requireCode("AccessDenied", e.rawRequest(get, "/bkt/f?"+queryV2(e.key, get, time.Minute, "/bkt/f"), nil))
	}
}

func TestSignatureV2CanBeTurnedOff(t *testing.T) {
	e := newEnv(t, func(c *Config) { c.RejectV2 = true })
	e.bucket("bkt")
	e.requireCode("InvalidRequest", headerV2(e.rawRequest(get, "/bkt", nil), e.key, "/bkt"))
	e.requireCode("InvalidRequest", e.rawRequest(get, "/bkt?"+queryV2(e.key, get, time.Minute, "/bkt"), nil))
	_, body := e.sendForm("bkt", makeForm(t, nil, "key", "f", "AWSAccessKeyId", e.key.ID, "policy", "e30=", "signature", signV2(e.key, "e30=")))
	require.Equal(t, "InvalidRequest", element(body, "Code"))
}

func TestASignatureV2URLLastsAWeekAtMost(t *testing.T) {
	e := newEnv(t)
	e.put(e.bucket("bkt"), "k", []byte("data"))
	const week = 7 * 24 * time.Hour
	for life, want := range map[time.Duration]string{week: "", week + time.Hour: "AccessDenied", 5000 * week: "AccessDenied"} {
		e.requireCode(want, e.rawRequest(get, "/bkt/k?"+queryV2(e.key, get, life, "/bkt/k"), nil))
	}
}
