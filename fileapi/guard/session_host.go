package guard

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/internal/version"
)

// versionPatience is how long a new session waits to learn whether the upgrade has just been finalized.
const versionPatience = 2 * time.Second

// sessionHost returns the host to store in a mount's session. It names the access point only from
// cluster version 4, because a node of release 0.2.0 would show that as a part of the host.
// Mounts must work without the root group, so a node that cannot ask it goes by the version that it knows.
func (g *Guard) sessionHost(ctx context.Context, m *Mount, host string) string {
	if m.AccessPoint != "" && g.users.Require != nil {
		ctx, cancel := context.WithTimeout(ctx, versionPatience)
		defer cancel()
		if err := g.users.Require(ctx, "record a mount's access point", version.V4); err != nil {
			return host
		}
	}
	return catalog.SessionHost(host, m.AccessPoint)
}
