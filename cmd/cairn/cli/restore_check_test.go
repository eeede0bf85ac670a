package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheckIsWholeOnlyWithAllGroups(t *testing.T) {
	const (
		first = `{"groups_done": 1, "groups": 2, "dangling": [{"in": "bucket b", "what": "key k", "gone": true}]}`
		last  = `{"groups_done": 2, "groups": 2, "dangling": [{"in": "filesystem f", "what": "inode 7", "error": "no answer"}]}`
	)
	check := func(answer string) (code int, output string) {
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) }))
		defer api.Close()
		var out strings.Builder
		return Main([]string{"--admin", api.URL, "restore", "check"}, nil, &out, &out), out.String()
	}
	code, output := check(first)
	require.Equal(t, exitUnavailable, code)
	require.NotContains(t, output, "key k")
	_, output = check(first + `{"error": {"error": "no quorum"}}`)
	require.Contains(t, output, "no quorum")
	code, output = check(first + last)
	require.Equal(t, exitFailed, code)
	require.Contains(t, output, "bucket b, key k: missing\nfilesystem f, inode 7: currently unreadable: no answer\n")
}
