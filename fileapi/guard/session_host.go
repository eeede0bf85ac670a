package guard

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/store"
)

// sessionHost returns the host to store in a mount's session. It names the access point only from
// cluster version 4, because a node of release 0.2.0 would show that as a part of the host.
func (g *Guard) sessionHost(ctx context.Context, m *Mount, host string) (_ string, err error) {
	if m.AccessPoint != "" && g.users.Require != nil {
		err = g.users.Require(ctx, "record a mount's access point", version.V4)
	}
	if store.ReasonOf(err) == version.Reason {
		return host, nil
	}
	return catalog.SessionHost(host, m.AccessPoint), err
}
