package keysource

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/store"
)

// awsHome leaves the test no settings of AWS's tools but the files config and credentials, and
// returns what writes a file beside them.
func awsHome(t *testing.T) (write func(name, text string) string) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	dir := t.TempDir()
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(dir, "config"))
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(dir, "credentials"))
	t.Setenv("AWS_MAX_ATTEMPTS", "1")
	return func(name, text string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		return filepath.Join(dir, name)
	}
}

// laterKey returns what gives a profile's key when some time has passed.
func laterKey(t *testing.T, profile string) func(time.Duration) (sigv4.AccessKey, error) {
	keys, _, err := Search{Profile: profile}.Find(t.Context())
	require.NoError(t, err)
	return func(d time.Duration) (sigv4.AccessKey, error) {
		if r, ok := keys.(*renewing); ok {
			r.now = func() time.Time { return time.Now().Add(d) }
		}
		return keys.Retrieve(t.Context())
	}
}

func TestMountCredentials(t *testing.T) {
	write := awsHome(t)
	var status atomic.Int32
	status.Store(http.StatusOK)
	sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(int(status.Load()))
		fmt.Fprintf(w, `<%sResponse><%[1]sResult><Credentials><AccessKeyId>ASIA</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>for %s</SessionToken>
			<Expiration>%s</Expiration></Credentials></%[1]sResult></%[1]sResponse>`,
			r.FormValue("Action"), r.FormValue("WebIdentityToken"), time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
	}))
	defer sts.Close()
	is := func(token string) func(sigv4.AccessKey, error) {
		return func(k sigv4.AccessKey, err error) {
			t.Helper()
			require.NoError(t, err)
			require.Equal(t, token, k.Token)
		}
	}
	_, _, err := Search{}.Find(t.Context())
	require.ErrorContains(t, err, `no access key in profile "default"`)

	const file = "[default]\naws_access_key_id=ASIA\naws_secret_access_key=s\naws_session_token="
	write("credentials", file+"one")
	key := laterKey(t, "")
	write("credentials", file+"two")
	is("one")(key(-time.Hour))
	is("two")(key(renewEvery))

	write("config", "[profile role]\nrole_arn=arn:aws:iam::111111111111:role/app\nsource_profile=default\nendpoint_url="+sts.URL+
		"\n[profile process]\ncredential_process=cat "+write("json", `{"Version":1,"AccessKeyId":"ASIA","SecretAccessKey":"s","SessionToken":"process"}`))
	is("for ")(laterKey(t, "role")(0))
	is("process")(laterKey(t, "process")(0))

	t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::111111111111:role/app")
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", write("token", "one"))
	_, _, err = Search{}.Find(t.Context())
	require.ErrorContains(t, err, "set AWS_ENDPOINT_URL", "the token is not sent to Amazon")
	t.Setenv("AWS_ENDPOINT_URL", "http://127.0.0.1:1")
	t.Setenv("AWS_ENDPOINT_URL_STS", sts.URL)
	is("for one")(laterKey(t, "")(0))
	require.NoError(t, os.Unsetenv("AWS_ENDPOINT_URL_STS"))
	t.Setenv("AWS_ENDPOINT_URL", sts.URL)
	key = laterKey(t, "")
	write("token", "two")
	is("for one")(key(50 * time.Minute))
	is("for two")(key(56 * time.Minute))
	status.Store(http.StatusServiceUnavailable)
	is("for two")(key(57 * time.Minute))
	_, err = key(2 * time.Hour)
	require.True(t, store.Is(err, store.KindUnavailable), "the mount waits: %v", err)
	status.Store(http.StatusForbidden)
	is("for two")(key(3 * time.Hour)) // which the cluster refuses

	t.Setenv("AWS_ACCESS_KEY_ID", "ASIA")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "s")
	t.Setenv("AWS_SESSION_TOKEN", "environment")
	is("environment")(laterKey(t, "")(0))
}
