package nemesis

import (
	"context"
	"encoding/json"
	"errors"
	"os/exec"
	"strings"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// commandLine is a [promise.Cluster] that runs an operator's commands against one node.
type commandLine struct{ *testproc.Node }

func (c commandLine) StatusLine(ctx context.Context) (string, error) {
	out, err := c.Cairn(ctx, "status")
	line, _, _ := strings.Cut(string(out), "\n")
	return line, err
}

func (c commandLine) StatusJSON(ctx context.Context) ([]byte, error) {
	return c.Cairn(ctx, "status", "--json")
}

func (c commandLine) Without(ctx context.Context, nodes []string) (readable, writable bool, err error) {
	out, err := c.Cairn(ctx, "plan", "--json", "--without", strings.Join(nodes, ","))
	if err != nil {
		return false, false, err
	}
	var outage struct{ Readable, Writable bool }
	err = json.Unmarshal(out, &outage)
	return outage.Readable, outage.Writable, err
}

func (c commandLine) OKToStop(ctx context.Context, node string) (bool, error) {
	_, err := c.Cairn(ctx, "node", "ok-to-stop", node)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 {
		return false, nil
	}
	return err == nil, err
}
