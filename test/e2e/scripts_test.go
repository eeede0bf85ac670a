package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// TestS3Scripts runs testdata/s3: the aws command line, as root, against one cluster in which a
// day lasts two seconds. Every script has buckets of its own. $HTTPS is a gateway that speaks
// that, and `cairn` finds the cluster by itself. The condition [recent] holds of an aws of 2025 or
// later, which sends checksums unasked.
func TestS3Scripts(t *testing.T) { runScripts(t, "s3") }

// TestAWSScripts runs testdata/aws in the same way: the other services, from an empty cluster.
// Every script has accounts of its own.
func TestAWSScripts(t *testing.T) { runScripts(t, "aws") }

func runScripts(t *testing.T, dir string) {
	c := startCluster(t, testproc.Options{Nodes: 1, HTTPS: []string{"b1"}, Settings: []string{
		"lifecycle_day: 2s",
		"egress_allow: [127.0.0.1]",
		"domains: [s3.localhost]",
	}})
	aws := newAWS(t, c, "a1")
	path := aws.shim(t) + ":" + filepath.Dir(cairnBinary) + ":" + os.Getenv("PATH")
	sums := strings.Contains(aws.run(t, "s3api", "put-object", "--generate-cli-skeleton"), "CRC64NVME")
	testscript.Run(t, testscript.Params{
		Dir:                 filepath.Join("testdata", dir),
		RequireExplicitExec: true,
		Cmds:                map[string]func(*testscript.TestScript, bool, []string){"account": account, "keep": keep, "until": until},
		Condition: func(name string) (bool, error) {
			if name != "recent" {
				return false, fmt.Errorf("unknown condition %q", name)
			}
			return sums, nil
		},
		Setup: func(e *testscript.Env) error {
			e.Vars = append(e.Vars, aws.env...)
			e.Setenv("PATH", path)
			e.Setenv("AWS_MAX_ATTEMPTS", "1")
			e.Setenv("AWS_CONFIG_FILE", os.DevNull)
			e.Setenv("HTTPS", c.Node("b1").S3)
			e.Setenv("CAIRN_ADMIN", c.Node("a1").Dir)
			return nil
		},
	})
}

// shim returns a directory with an aws that is told its endpoint. An older one, such as Debian's,
// does not read $AWS_ENDPOINT_URL, and would go to AWS. Beside it is `aws-as FILE ARG…`, which
// signs with the access key, secret and, if there is one, session token on the file's first line.
func (a *awsCLI) shim(t *testing.T) string {
	dir := t.TempDir()
	script := fmt.Sprintf("#!/bin/sh\nexec %q --endpoint-url \"$AWS_ENDPOINT_URL\" \"$@\"\n", a.path)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "aws"), []byte(script), 0o755))
	const as = `#!/bin/sh
read -r AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN <"$1"
export AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN
shift
exec aws "$@"
`
	require.NoError(t, os.WriteFile(filepath.Join(dir, "aws-as"), []byte(as), 0o755))
	return dir
}

// account is `account NAME`: it adds that account, whose root aws is from here on. $ACCOUNT is its
// number, and the file NAME.key is for aws-as.
func account(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: account NAME")
	}
	var made struct {
		Number string `json:"account_id"`
		Key    string `json:"access_key_id"`
		Secret string `json:"secret_access_key"`
	}
	for _, command := range [][]string{{"account", "add"}, {"iam", "key", "add"}} {
		ts.Check(ts.Exec("cairn", append(command, args[0], "--json")...))
		ts.Check(json.Unmarshal([]byte(ts.ReadFile("stdout")), &made))
	}
	ts.Setenv("ACCOUNT", made.Number)
	ts.Setenv("AWS_ACCESS_KEY_ID", made.Key)
	ts.Setenv("AWS_SECRET_ACCESS_KEY", made.Secret)
	ts.Check(os.WriteFile(ts.MkAbs(args[0]+".key"), []byte(made.Key+" "+made.Secret+"\n"), 0o600))
}

// keep is `keep NAME`: what the last program printed becomes the value of $NAME.
func keep(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: keep NAME")
	}
	ts.Setenv(args[0], strings.TrimSpace(ts.ReadFile("stdout")))
}

// until is `[!] until PROGRAM ARG…`: it is run until it succeeds, or with ! until it fails.
func until(ts *testscript.TestScript, neg bool, args []string) {
	for end := time.Now().Add(toolTime()); ; time.Sleep(time.Second) {
		err := ts.Exec(args[0], args[1:]...)
		if (err != nil) == neg {
			return
		}
		if time.Now().After(end) {
			ts.Fatalf("still the same after %v: %v", toolTime(), err)
		}
	}
}
