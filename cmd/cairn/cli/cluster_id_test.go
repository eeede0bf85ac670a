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
	const own = `{"cluster": "0a1b2c3d4e5f60718293a4b5c6d7e8f9"}`
	for _, c := range []struct {
		id, status string
		code       int
	}{
		{"0a1b2c3d", own, exitOK},
		{"0A1B2C3D4E5F60718293A4B5C6D7E8F9", own, exitOK},
		{"0a1b2c3e", own, exitUsage},
		{"0a1b2c3d", `{"cluster": ""}`, exitUnavailable},
		{"0a1b2c3d", `<html>`, exitFailed},
	} {
		var changes atomic.Int32
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet {
				changes.Add(1)
			}
			fmt.Fprint(w, c.status)
		}))
		defer api.Close()
		at := c.id + "@" + api.URL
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
	require.NoError(t, os.Mkdir("20260101@old", 0o700))
	saved := &contexts{All: []savedContext{{Name: "20260101@prod"}}}
	for _, value := range []string{"20260101@old", "20260101@prod", "abc@host:9001"} {
		id, at := splitClusterID(value, saved)
		assert.Empty(t, id)
		assert.Equal(t, value, at)
	}
}
