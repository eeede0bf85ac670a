package server

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/node"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Why a node asks its clients to go elsewhere. Anybody can read these.
var (
	errCutOff  = errors.New("the node cannot reach the other nodes")
	errFailing = errors.New("requests fail on this node, and not on the others")
)

// watchServing decides once a second whether clients should bypass this process, until ctx ends.
//
// Only a node that is cut off closes its NBD and NFS connections. No client can bring that state about.
func (c *checks) watchServing(ctx context.Context, log *slog.Logger) {
	doubted := false
	for retry.Sleep(ctx, time.Second) == nil {
		var why error
		cutOff := c.cutOff(ctx)
		switch {
		case cutOff && doubted: // once may be this process's own pause
			why = errCutOff
		case c.failsAlone(ctx):
			why = errFailing
		}
		doubted = cutOff
		c.gate.Set(!errors.Is(why, errCutOff))
		if !errors.Is(why, c.bypass()) {
			log.Warn("this node's readiness has changed", "ready", why == nil, "why", why)
		}
		c.bypassed.Store(&why)
	}
}

// bypass returns why clients should go to another node, or nil.
func (c *checks) bypass() error {
	why := c.bypassed.Load()
	if why == nil {
		return nil
	}
	return *why
}

func (c *checks) cutOff(ctx context.Context) bool {
	nodes := c.nodes()
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, func(n *node.Node) bool { return !n.CutOff(ctx) })
}

// failsAlone reports whether S3 requests have been failing here, and no request has succeeded, although
// the cluster works and another node is ready and has no failures. So one node always stays.
func (c *checks) failsAlone(ctx context.Context) bool {
	troubles, succeeded := c.tally.Troubles()
	lasting := func(t served.Trouble) bool {
		return t.Kind == store.KindObject && t.Cause != store.KindCorrupt && t.Cause != store.KindNoSpace && t.Unbroken >= served.Memory
	}
	if time.Since(succeeded) < served.Memory || !slices.ContainsFunc(troubles, lasting) {
		return false
	}
	status := c.survey(ctx)
	return status != nil && status.AnotherNodeServes()
}

// report adds what the clients of this process get.
func (c *checks) report(r *pb.ReportReply) {
	r.Bypassed = c.bypass() != nil
	troubles, _ := c.tally.Troubles()
	for _, t := range troubles[:min(len(troubles), maxTroubles)] {
		r.Requests = append(r.Requests, &pb.RequestReport{
			Kind: uint32(t.Kind), Name: t.Name, Write: t.Write, Failed: uint64(t.Failed), Hung: uint64(t.Hung),
			ForMs: time.Since(t.Since).Milliseconds(), UnbrokenMs: t.Unbroken.Milliseconds(), Cause: uint32(t.Cause),
		})
	}
}

// maxTroubles bounds the resources that a report names.
const maxTroubles = 200
