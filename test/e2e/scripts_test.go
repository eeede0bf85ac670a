package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/require"

	"cairn/internal/testproc"
)

// TestS3Scripts runs testdata/s3: the aws command line, as root, against one cluster in which a
// day lasts two seconds. Every script has buckets of its own. $HTTPS is a gateway that speaks
// that, and `cairn` finds the cluster by itself. The condition [recent] holds of an aws of 2025 or
// later, which sends checksums unasked.
func TestS3Scripts(t *testing.T) { runScripts(t, "s3") }

// TestAWSScripts runs testdata/aws in the same way: the other services, from an empty cluster.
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
		Cmds:                map[string]func(*testscript.TestScript, bool, []string){"keep": keep, "until": until},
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
// does not read $AWS_ENDPOINT_URL, and would go to AWS.
func (a *awsCLI) shim(t *testing.T) string {
	dir := t.TempDir()
	script := fmt.Sprintf("#!/bin/sh\nexec %q --endpoint-url \"$AWS_ENDPOINT_URL\" \"$@\"\n", a.path)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "aws"), []byte(script), 0o755))
	return dir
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
