package host

import (
	"context"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
)

// claimOf describes a volume's reservations to a client on host.
func claimOf(r *machine.Reservations, host string) *nbd.Claim {
	claim := &nbd.Claim{Generation: r.Generation, LastPod: r.LastPod, Lost: machine.IsIncarnation(host) && !r.Holds(host)}
	idle := false
	for _, h := range r.Hosts {
		if r.Holds(h.Host) && !r.May(host, false) {
			claim.ReservedFor = h.Host
		}
		switch {
		case h.Idle() && (r.Holds(h.Host) || r.Type == machine.ReservedNot):
			idle = true
		case !r.Holds(h.Host):
		case h.Host == host && r.Holder == host && !h.OfDriver():
			return claim
		case h.Host == host:
			return &nbd.Claim{Generation: r.Generation}
		case h.OfDriver():
			claim.Holder = h.Host
		}
	}
	claim.Idle = idle && claim.Holder == ""
	return claim
}

// connectedHosts names hosts that are connected to a volume, few enough for an option reply.
func (h *Host) connectedHosts(ctx context.Context, id catalog.VolumeID) (hosts []string, err error) {
	const most = 4
	all, err := h.Presences(ctx, id)
	for _, p := range all {
		for _, c := range p.Clients {
			name := fmt.Sprintf("%.100s", c.Host)
			if len(hosts) < most && !slices.Contains(hosts, name) {
				hosts = append(hosts, name)
			}
		}
	}
	return hosts, err
}
