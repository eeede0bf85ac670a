package docs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// prelude precedes the commands of a page. They run as written, with two exceptions. `make run`
// skips the build and goes to the background, as if it had its own shell. Other make targets only
// have to exist, because they would run this test again.
const prelude = `
ip link set lo up
mount -t tmpfs tmpfs /var/log
sudo() { "$@"; }
make() {
	if [ "$*" != run ]; then
		command make -n -C "$REPOSITORY" "$@" >/dev/null
		return
	fi
	command make -o build run >make-run.log 2>&1 &
	until grep -qs AWS_ENDPOINT_URL= make-run.log; do
		kill -0 $! || { cat make-run.log; return 1; }
		sleep 0.2
	done
}
set -x
`

// indentedCode matches a code block without a fence, which would not be run.
var indentedCode = regexp.MustCompile(`\n\n(    |\t)\S`)

// commands returns the contents of all code blocks of a page, which must be shell commands.
func commands(p *page) (string, error) {
	if len(p.blocks) == 0 || indentedCode.MatchString(p.text) {
		return "", errors.New("the commands must be in fenced code blocks")
	}
	var lines []string
	for _, b := range p.blocks {
		if b.language != "sh" {
			return "", fmt.Errorf("line %d: the code block is not marked as sh", b.line)
		}
		lines = append(lines, b.lines...)
	}
	return strings.Join(lines, "\n"), nil
}

// runPage runs the commands of a page in a directory that stands in for a checkout. They get their
// own network, so the default ports are free, and their own PID and mount namespaces, so no server
// or mount outlives them.
func runPage(t *testing.T, p *page, binary string) (output string, err error) {
	script, err := commands(p)
	if err != nil {
		return "", err
	}
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "bin"), 0o755))
	for name, target := range map[string]string{"Makefile": root + "/Makefile", "bin/cairn": binary} {
		require.NoError(t, os.Symlink(target, filepath.Join(dir, name)))
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	shell := exec.CommandContext(ctx, "unshare", "--net", "--pid", "--mount-proc", "--kill-child",
		"bash", "-euo", "pipefail", "-c", prelude+script)
	shell.Dir = dir
	shell.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir, "LC_ALL=C.UTF-8",
		"REPOSITORY=" + root, "AWS_EC2_METADATA_DISABLED=true",
	}
	out, err := shell.CombinedOutput()
	return string(out), err
}

func needRoot(t *testing.T) {
	if _, err := os.Stat("/dev/fuse"); err != nil || os.Geteuid() != 0 {
		t.Skip("namespaces and mounts need root and /dev/fuse")
	}
}

func TestCommandsRun(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the product and starts clusters")
	}
	needRoot(t)
	binary, err := testproc.Build(t.Context(), t.TempDir())
	require.NoError(t, err)
	pages := readPages(t, repository)
	for _, name := range []string{"README.md", "docs/quickstart.md"} {
		t.Run(name, func(t *testing.T) {
			output, err := runPage(t, pages[name], binary)
			require.NoError(t, err, output)
		})
	}
}

func TestBrokenCommandsFail(t *testing.T) {
	needRoot(t)
	run := func(text string) error {
		_, err := runPage(t, parsePage(text), "/bin/false")
		return err
	}
	require.NoError(t, run("```sh\nmake build\n```\n"))
	for _, text := range []string{
		"```sh\nno-such-command\ntrue\n```\n",
		"```sh\nbin/cairn status | cat\ntrue\n```\n",
		"```sh\nmake no-such-target\ntrue\n```\n",
		"```sh\nmake run\ntrue\n```\n", // the server exits
		"```\ntrue\n```\n",
		"```sh\ntrue\n```\n\n    false\n",
	} {
		require.Error(t, run(text), text)
	}
}
