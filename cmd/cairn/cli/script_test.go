package cli_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/cairn-storage/cairn/cmd/cairn/cli"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){
		"cairn":  func() { os.Exit(cli.Main(os.Args[1:], os.Stdin, os.Stdout, os.Stderr)) },
		"scrape": scrape,
	})
}

// TestScripts runs testdata/script: the command line as people use it, with the
// real servers behind it.
func TestScripts(t *testing.T) { runScripts(t, "script") }

// TestOffsiteScripts has another S3 store besides.
func TestOffsiteScripts(t *testing.T) { runScripts(t, "offsite", serveS3(t)...) }

func runScripts(t *testing.T, folder string, env ...string) {
	testscript.Run(t, testscript.Params{
		Dir:                 filepath.Join("testdata", folder),
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"documented": documented,
		},
		Setup: func(e *testscript.Env) error {
			e.Setenv("NO_COLOR", "1")
			e.Vars = append(e.Vars, env...)
			return nil
		},
	})
}
