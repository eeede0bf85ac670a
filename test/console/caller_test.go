package console

import (
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
)

// copied returns another browser with the same cookies.
func (u *user) copied(t *testing.T) *user {
	base, err := url.Parse(u.base)
	require.NoError(t, err)
	jar, _ := cookiejar.New(nil)
	jar.SetCookies(base, u.http.Jar.Cookies(base))
	return &user{base: u.base, http: &http.Client{Jar: jar}}
}

func (u *user) signedIn(t *testing.T) bool { return u.get(t, "/buckets").Request.URL.Path != "/login" }

// viaProxy adds the headers of a proxy that has ended TLS for a client.
type viaProxy string

func (from viaProxy) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("X-Forwarded-For", string(from))
	r.Header.Set("X-Forwarded-Proto", "https")
	return http.DefaultTransport.RoundTrip(r)
}

func TestWhoIsCalling(t *testing.T) {
	c := start(t, append([]string{"--trusted-proxies", "127.0.0.1"}, oneNode...)...)
	t.Run("the admin API sees the client of a proxy", func(t *testing.T) {
		k := c.root.newKey(t, "/new/user", "name", "ada", "access", "ReadOnlyAccess")
		c.root.act(t, "/access/users/ada/inline", "name", "office", "policy", `{"Version": "2012-10-17", "Statement": [
			{"Effect": "Allow", "Action": "cairn:Read", "Resource": "*"},
			{"Effect": "Deny", "Action": "*", "Resource": "*", "Condition": {"NotIpAddress": {"aws:SourceIp": ["10.0.0.0/8", "127.0.0.0/8"]}}},
			{"Effect": "Deny", "Action": "*", "Resource": "*", "Condition": {"Bool": {"aws:SecureTransport": "false"}}}]}`)
		listFrom := func(from string) error {
			api, err := client.New(client.Config{
				Address: c.Admin, Credentials: client.Credentials{AccessKeyID: k.id, SecretAccessKey: k.secret}, HTTPClient: &http.Client{Transport: viaProxy(from)},
			})
			require.NoError(t, err)
			return failure(api.ListAccounts(t.Context()))
		}
		require.NoError(t, listFrom("10.1.1.1"))
		require.ErrorContains(t, listFrom("10.1.1.1, 192.0.2.7"), "explicit deny")
		require.Contains(t, c.root.see(t, "/audit?errors=on&reads=on").text(), "192.0.2.7")

		anonymous := newUser(c.Admin)
		anonymous.http.Transport = viaProxy("127.0.0.1")
		require.Equal(t, http.StatusForbidden, anonymous.get(t, "/v1/iam/keys").StatusCode, "a dev cluster is open only to its own host")
	})
	t.Run("signing out ends the copies of one session", func(t *testing.T) {
		u := signIn(t, c.Admin, rootKey)
		stolen := u.copied(t)
		require.True(t, stolen.signedIn(t))
		require.Equal(t, "/login", u.post(t, "/logout", nil).Request.URL.Path)
		require.False(t, stolen.signedIn(t))
		require.True(t, c.root.signedIn(t))
	})
	t.Run("an MFA code meets a policy, once", func(t *testing.T) {
		c.root.act(t, "/new/bucket", "name", "guarded")
		c.root.act(t, "/buckets/guarded/policy", "policy", `{"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:ListBucket",
			"Resource": "arn:aws:s3:::guarded", "Condition": {"BoolIfExists": {"aws:MultiFactorAuthPresent": "false"}}}]}`)
		require.Equal(t, http.StatusForbidden, c.root.get(t, "/buckets/guarded").StatusCode)
		device, err := c.api.CreateMFADevice(t.Context(), "root")
		require.NoError(t, err)
		code, err := iam.Device{Seed: device.Seed}.Code(time.Now())
		require.NoError(t, err)
		u := newUser(c.Admin)
		attempt := func(secret string) string {
			return u.post(t, "/login", url.Values{"key": {rootKey.id}, "secret": {secret}, "mfa": {code[:3] + " " + code[3:]}}).text()
		}
		require.Contains(t, attempt("wrong"), "secret is wrong")
		require.Contains(t, attempt(rootKey.secret), "Sign out", "a wrong secret does not use the code up")
		u.see(t, "/buckets/guarded")
		u.put(t, "guarded", "a", "text/plain", "1")
		const share = "/buckets/guarded/object/share?key=a"
		require.Contains(t, u.submit(t, share, "life", "7d").text(), "The link is valid until your session ends")
		require.Contains(t, u.submit(t, share, "life", "1h").text(), "The link is valid for")
		require.Contains(t, u.submit(t, share, "endpoint", "http://localhost:9000").text(), "does not reach this cluster from other hosts")
		require.NotContains(t, u.submit(t, share, "endpoint", "https://s3.example.com").text(), "loopback")
		require.Regexp(t, "passed MFA.*AWS_SESSION_TOKEN", u.preview(t, share).Notes)
		require.Contains(t, c.root.preview(t, share).Notes, "With your access key")
		u.act(t, "/new/user", "name", "by-mfa")
		stolen := u.copied(t)
		u.post(t, "/logout", nil)
		require.False(t, stolen.signedIn(t))
		require.Contains(t, attempt(rootKey.secret), "already used")
		require.False(t, u.signedIn(t))
	})
	t.Run("lists of keys", func(t *testing.T) {
		k := c.root.newKey(t, "/new/user", "name", "ann")
		require.Regexp(t, k.id+` user/ann Active [^/]* Never`, c.root.see(t, "/accounts/root").text())
		signIn(t, c.Admin, k)
		require.NotRegexp(t, k.id+` user/ann Active [^/]*? Never`, c.root.see(t, "/accounts/root").text())
		c.shellFor(rootKey)(t, `cairn iam key list root | grep -E '^`+k.id+` +root +[^ ]+ +user/ann +active +2'
			cairn iam key list --json | grep '"last_used"'`)
	})
}

func failure[T any](_ T, err error) error { return err }
