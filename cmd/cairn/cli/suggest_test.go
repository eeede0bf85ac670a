package cli

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// runAgainst runs a command line against an admin API that gives one response to every request.
func runAgainst(t *testing.T, status int, body, line string) (code int, messages string) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, status) }))
	defer api.Close()
	t.Chdir(t.TempDir())
	var out, errw strings.Builder
	code = Main(append([]string{"--admin", api.URL}, strings.Fields(line)...), nil, &out, &errw)
	return code, errw.String()
}

func TestFailedCommandsSuggestOthers(t *testing.T) {
	for _, c := range []struct {
		line, meant string
		code        int
	}{
		{"fs snapshot craete home", "cairn fs snapshot create", exitUsage},
		{"volume snapshot lst db", "cairn volume snapshot list", exitUsage},
		{"volume snapshot lst", "cairn volume snapshot list", exitNotFound},
		{"volume shwo db", "cairn volume show", exitUsage},
		{"restore chek", "cairn restore check", exitUsage},
		{"backup verfy dir --key-file key", "cairn backup verify", exitUsage},
		{"backup create dir", "cairn backup DIR", exitUsage},
		{"backup ls", "cairn offsite list", exitNotFound},
		{"backup restore", "cairn restore", exitNotFound},
		{"help stauts", "cairn status", exitUsage},
		{"help volume shwo", "cairn volume show", exitUsage},
		{"node token create", "cairn node token", exitUsage},
		{"node token rm x", "cairn node token revoke", exitUsage},
		{"offsite verfy", "cairn offsite verify", exitUsage},
		{"offsite restore volme db new", "cairn offsite restore volume", exitUsage},
		{"iam users", "aws iam list-users", exitUsage},
		{"jobs list", "cairn jobs", exitUsage},
		{"audit ls", "cairn audit", exitUsage},
		{"fs trash ls home", "cairn fs trash NAME", exitUsage},
		{"fs trash empty home", "cairn fs trash NAME --empty", exitUsage},
		{"bucket lifecycle get photos", "cairn bucket lifecycle BUCKET", exitUsage},
		{"cp a s3://photos", "aws --endpoint-url URL s3 cp", exitUsage},

		{"volume snapshot test", "", exitNotFound},
		{"volume show list", "", exitNotFound},
		{"fs snapshot list", "", exitUsage},
		{"fs trash rm home", "", exitUsage},
		{"node token list", "", exitUsage},
		{"metadata show", "", exitUsage},
		{"cd", "", exitUsage},
	} {
		code, messages := runAgainst(t, http.StatusNotFound, `{"error": "not found", "kind": 1}`, c.line)
		assert.Equal(t, c.code, code, "%s: %s", c.line, messages)
		_, suggestion, _ := strings.Cut(messages, "Did you mean ")
		assert.Equal(t, c.meant, strings.Trim(suggestion, "`?\n"), c.line)
	}
}

func TestEverydayCommandsAreSuggestedFirst(t *testing.T) {
	_, messages := runAgainst(t, http.StatusOK, "{}", "ls")
	assert.Contains(t, messages, "these?\n  cairn bucket list\n  cairn fs list\n  cairn volume list\n")
}

// Cobra prints the help of a command without a function, and succeeds, whatever follows it.
func TestNoGroupAcceptsAnUnknownVerb(t *testing.T) {
	for _, c := range allCommands(newRootCommand(&global{}))[1:] {
		assert.True(t, c.Runnable() || !c.HasSubCommands(), c.CommandPath())
	}
}

func TestANameMayResembleAVerb(t *testing.T) {
	code, messages := runAgainst(t, http.StatusOK, `{"id": "snap-1"}`, "volume snapshot lst")
	assert.Equal(t, exitOK, code, messages)
	assert.NotContains(t, messages, "Did you mean")
}
