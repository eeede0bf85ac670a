package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"cairn/internal/testproc"
)

// TestS3Scripts runs testdata/s3: the aws command line, as root, against one cluster in which a
// day lasts two seconds. Every script has buckets of its own. $HTTPS is a gateway that speaks
// that, and `cairn` finds the cluster by itself.
func TestS3Scripts(t *testing.T) {
	c := startCluster(t, testproc.Options{Nodes: 1, HTTPS: []string{"b1"}, Settings: []string{
		"lifecycle_day: 2s",
		"egress_allow: [127.0.0.1]",
		"domains: [s3.localhost]",
	}})
	aws := newAWS(t, c, "a1")
	testscript.Run(t, testscript.Params{
		Dir:                 filepath.Join("testdata", "s3"),
		RequireExplicitExec: true,
		Cmds:                map[string]func(*testscript.TestScript, bool, []string){"keep": keep, "until": until},
		Setup: func(e *testscript.Env) error {
			e.Vars = append(e.Vars, aws.env...)
			e.Setenv("PATH", filepath.Dir(cairnBinary)+":"+os.Getenv("PATH"))
			e.Setenv("AWS_MAX_ATTEMPTS", "1")
			e.Setenv("AWS_CONFIG_FILE", os.DevNull)
			e.Setenv("HTTPS", c.Node("b1").S3)
			e.Setenv("CAIRN_ADMIN", c.Node("a1").Dir)
			return nil
		},
	})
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
