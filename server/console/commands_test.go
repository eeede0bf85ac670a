package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/a-h/templ"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

func restoredTwice() client.ClusterIdentity {
	return client.ClusterIdentity{ID: "0a1b2c3d4e5f60718293a4b5c6d7e8f9", Generation: 2}
}

func onLoopback() *visit {
	return &visit{console: New(Config{Dir: "/srv/node a", Identity: restoredTwice}), r: httptest.NewRequest(http.MethodGet, "http://127.0.0.1:9001/", nil), operator: true}
}

func rendered(t *testing.T, v *visit, part templ.Component) string {
	var page strings.Builder
	require.NoError(t, part.Render(ui.WithViewer(t.Context(), v), &page))
	return strings.NewReplacer("&#39;", "'", "&gt;", ">").Replace(page.String())
}

func TestCommandsOnLoopbackNameTheNodeDirectory(t *testing.T) {
	v := onLoopback()
	page := rendered(t, v, ui.Command("cairn fs delete f"))
	require.Contains(t, page, "<code>cairn fs delete f --admin '0a1b2c3d.2=/srv/node a'</code>")
	require.Contains(t, page, "On the node that serves this console")
	require.NotContains(t, rendered(t, v, ui.Command("cairn join - --once")), "On the node")
}

func TestNoCommandMakesTheAWSCLILoadAName(t *testing.T) {
	v := onLoopback()
	for _, key := range []string{"file:///etc/passwd", "fileb://a b", "https://example.com/a"} {
		require.Empty(t, v.Command(allOf("true", sh("aws s3api delete-object", flag("--key", key)))), key)
	}
	require.NotEmpty(t, v.Command(sh("aws s3api delete-object", flag("--key", "a/file://b"))))
}

func TestAnOutageIsNotRepeatedAsAdvice(t *testing.T) {
	unreachable := client.Condition{Name: "node-unreachable", Severity: client.SeverityInfo, Affected: []string{"c1"}}
	s := &client.Status{Conditions: []client.Condition{unreachable}}
	require.Len(t, adviceOf(s), 1)
	s.Problems = []client.Problem{{Condition: client.Condition{Name: "zone-down", Affected: []string{"c1", "c2"}}}}
	require.Empty(t, adviceOf(s))
}

func TestCommandsInMessagesNameTheCluster(t *testing.T) {
	v := onLoopback()
	const kit = "(umask 077; cairn offsite kit > kit.json --admin '0a1b2c3d.2=/srv/node a')"
	for quoted, want := range map[string]string{
		"cairn upgrade finalize":                    "cairn upgrade finalize --admin '0a1b2c3d.2=/srv/node a'",
		"cairn restore accept":                      "cairn restore accept --admin '0a1b2c3d.2=/srv/node a'",
		"cairn offsite kit > kit.json":              kit,
		"(umask 077; cairn offsite kit > kit.json)": kit,
		"cairn server --bootstrap":                  "cairn server --bootstrap",
		"cairn offsite restore":                     "cairn offsite restore",
		"cairn node remove --help":                  "cairn node remove --help",
		"systemctl status cairn":                    "systemctl status cairn",
	} {
		require.Contains(t, rendered(t, v, ui.Prose("run `"+quoted+"`")), "<code>"+want+"</code>")
	}
	v.operator = false
	require.Contains(t, rendered(t, v, ui.Prose("ask for `cairn fs list`")), "<code>cairn fs list --admin 0a1b2c3d.2=http://127.0.0.1:9001</code>")
}

func TestAFormsNotesSayWhereItsCommandRuns(t *testing.T) {
	v := onLoopback()
	v.who = &iam.Identity{}
	require.Contains(t, v.notesOn(step{command: "cairn fs delete f"}), "On the node that serves this console")
}
