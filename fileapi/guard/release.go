package guard

import (
	"context"
	"errors"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/store"
)

// A mount names its release only in the report that follows the opening of a session. The session's row
// keeps that report, so every node can find out. A node that has found out rejects all commands and
// queries of the client, or else the mount would replace its expired session and go on.

// checkRelease rejects the command of a mount whose release is not supported. Such a mount may still
// report, which lists it in `cairn fs sessions`, and close its session.
func (g *Guard) checkRelease(ctx context.Context, m *Mount, cmd []byte) error {
	_, op := machine.OpenMessage(cmd)
	switch op {
	case machine.OpCloseSession:
		return nil
	case machine.OpProtect: // a supported process has taken the mount over
		g.outdated.remove(m.Client)
	case machine.OpReport, machine.OpKeepAlive, machine.OpRenew:
		sent, err := machine.ReadCommand(cmd)
		if err != nil {
			return err
		}
		build, err := g.buildOf(ctx, m, sent)
		if err != nil {
			return err
		}
		if build != "" && !version.Supported(build) && !g.outdated.has(m.Client) {
			g.log.Warn("refusing a mount of an unsupported release", "filesystem", m.Filesystem, "build", build,
				"next", "find its host with `cairn fs sessions`, and install cairn "+version.Previous+" or later there")
			g.outdated.put(m.Client, 0)
		}
		if op == machine.OpReport {
			return nil
		}
		return g.rejectOutdated(m, ofRenewal)
	}
	return g.rejectOutdated(m, ofOperation)
}

// buildOf returns the build of the mount that has sent a report or a renewal, or "" if it is unknown.
func (g *Guard) buildOf(ctx context.Context, m *Mount, sent *machine.Sent) (string, error) {
	switch x := sent.Body.(type) {
	case *machine.Report:
		return x.Version, nil
	case *machine.Renew:
		if x.Announced == 0 { // supported mounts send these while a range is slow, so they must not wait for a query
			return "", nil
		}
	}
	id := sent.Session()
	page, err := g.client(m).Sessions(ctx, id-1, 1)
	if err != nil || len(page.List) == 0 || page.List[0].ID != id {
		return "", err
	}
	return page.List[0].Version, nil
}

// The kinds of error whose text those mounts log: a denied renewal, and an operation that fails with EIO.
const (
	ofRenewal   = store.KindDenied
	ofOperation = store.KindPrecondition
)

func (g *Guard) rejectOutdated(m *Mount, kind store.ErrKind) error {
	if !g.outdated.has(m.Client) {
		return nil
	}
	return &store.Error{
		Op: "use mount", Kind: kind, Resource: m.Filesystem,
		Err:  errors.New("the mount runs a release that the cluster no longer supports"),
		Hint: "install cairn " + version.Previous + " or later on this host, then unmount and mount again",
	}
}
