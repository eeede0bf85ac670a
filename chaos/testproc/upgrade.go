package testproc

import (
	"context"
	"encoding/json"
	"errors"
	"os/exec"
	"strconv"
)

// Previous is the version that a cluster runs before an upgrade.
type Previous struct {
	Binary string
	Flags  []string
}

// PreviousOf returns a binary that acts as its own predecessor: it says that it does not know its
// newest cluster version.
func PreviousOf(ctx context.Context, binary string) (*Previous, error) {
	var known struct {
		Min int `json:"min_cluster_version"`
		Max int `json:"max_cluster_version"`
	}
	out, err := exec.CommandContext(ctx, binary, "version", "--json").Output()
	if err != nil || json.Unmarshal(out, &known) != nil || known.Max <= known.Min {
		return nil, errors.New("needs a binary that knows two cluster versions, or --previous-binary")
	}
	return &Previous{binary, []string{"--test-max-version", strconv.Itoa(known.Max - 1)}}, nil
}

// Install chooses the binary of a node's next start: Options.Previous, or Options.Binary.
func (c *Cluster) Install(n *Node, previous bool) {
	n.previous = nil
	if previous {
		n.previous = c.opts.Previous
	}
}

// WaitRejected waits until the process exits with an error, and returns the last line of its log.
// It is an error if the process serves clients instead.
func (n *Node) WaitRejected(ctx context.Context) (reason string, err error) {
	switch err := n.WaitReady(ctx); {
	case err == nil:
		return "", errors.New("it was accepted, and serves clients at " + n.S3)
	case n.Running():
		return "", errors.New("it neither serves nor exits: see " + n.Log)
	case n.proc.err == nil:
		return "", errors.New("it exited with status 0: see " + n.Log)
	}
	return lastLines(n.Log, 1), nil
}
