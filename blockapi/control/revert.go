package control

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// Revert makes the volume of a snapshot read as that snapshot, and returns a new snapshot of the
// volume's previous state. Calls with the same token revert once. For enough, see [host.Host.Revert].
func (s *Service) Revert(ctx context.Context, who string, to catalog.SnapshotID, token string, enough func([]host.Presence) error) (*Snapshot, error) {
	source, err := s.own(ctx, who, to)
	if err != nil {
		return nil, err
	}
	v, err := s.Volume(ctx, who, source.Volume())
	if err != nil {
		return nil, err
	}
	for _, e := range []*machine.Encryption{&source.Encryption, &v.Encryption} {
		if err := crypt.Permit(ctx, s.keys, to.Family, e); err != nil {
			return nil, err
		}
	}
	x := machine.Revert{
		Token: userToken(v.User, token), Snapshot: to.Number,
		Previous: machine.SnapshotAttributes{Owner: v.User, Description: "before the revert to " + to.String()},
	}
	number, err := s.host.Revert(ctx, v.ID, x, enough)
	switch {
	case err == nil:
	case source.State != machine.SnapshotCompleted || !source.Tier.Readable():
		return nil, about(to, err)
	default:
		return nil, about(v.ID, err)
	}
	s.host.Tidy(to.Family)
	previous, err := s.Snapshot(ctx, who, catalog.SnapshotID{Family: to.Family, Number: number})
	return previous, afterwards(err)
}
