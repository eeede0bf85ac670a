package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestACommandWithAnIDReachesOnlyThatCluster(t *testing.T) {
	const own = `{"id": "0a1b2c3d4e5f60718293a4b5c6d7e8f9"}`
	const restored = `{"id": "0a1b2c3d4e5f60718293a4b5c6d7e8f9", "generation": 1}`
	for _, c := range []struct {
		id, identity string
		code         int
	}{
		{"0a1b2c3d", own, exitOK},
		{"0A1B2C3D.1", restored, exitOK},
		{"0a1b2c3e", own, exitUsage},
		{"0a1b2c3", own, exitUsage},
		{"", own, exitUsage},
		{"0a1b2c3d.1", own, exitUsage},
		{"0a1b2c3d", restored, exitUsage},
		{"", `{}`, exitUsage},
		{"0a1b2c3d", `<html>`, exitFailed},
	} {
		var changes atomic.Int32
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet {
				changes.Add(1)
			}
			fmt.Fprint(w, c.identity)
		}))
		defer api.Close()
		at := c.id + "=" + api.Listener.Addr().String()
		for variable, flags := range map[string][]string{"": {"--admin", at}, at: nil} {
			t.Setenv("CAIRN_ADMIN", variable)
			var out strings.Builder
			code := Main(append([]string{"volume", "snapshot", "db"}, flags...), nil, &out, &out)
			assert.Equal(t, c.code, code, "%+v: %s", c, &out)
			assert.Equal(t, c.code == exitOK, changes.Swap(0) > 0, "%+v", c)
		}
	}
}

func TestADirectoryOrContextMayLookLikeAnID(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("20260101=old", 0o700))
	saved := &contexts{All: []savedContext{{Name: "20260101=prod"}}}
	for _, value := range []string{"20260101=old", "20260101=prod", "abc@host:9001", "/srv/zone=a", "http://user:a=b@host"} {
		_, at, found := splitClusterID(value, saved)
		assert.False(t, found)
		assert.Equal(t, value, at)
	}
}

func TestAnIDIsNeverIgnored(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "/v1/identity", r.URL.Path)
		fmt.Fprint(w, `{"id": "ffffffff"}`)
	}))
	defer other.Close()
	t.Setenv("AWS_ENDPOINT_URL", other.URL)
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Chdir(t.TempDir())
	for line, id := range map[string]string{
		"mount s3://photos . --foreground":          "0a1b2c3d",
		"mount s3://photos . --server " + other.URL: "ffffffff",
		"volume certificate .":                      "ffffffff",
		"bench objects":                             "ffffffff",
	} {
		var out strings.Builder
		assert.Equal(t, exitUsage, Main(append(strings.Fields(line), "--admin", id+"="+other.URL), nil, &out, &out), line)
		assert.Regexp(t, "is for cluster|cannot be checked", out.String(), line)
	}
}
