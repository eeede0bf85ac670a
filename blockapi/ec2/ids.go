package ec2

import (
	"fmt"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// volumeID takes a volume's id, which must be there.
func (p *params) volumeID(name string) catalog.VolumeID { return p.parseVolume(p.need(name)) }

func (p *params) parseVolume(s string) catalog.VolumeID {
	id, err := catalog.ParseVolumeID(s)
	if err != nil && s != "" {
		p.fail("InvalidVolumeID.Malformed", "The volume ID '%s' is malformed", s)
	}
	return id
}

// snapshotID takes a snapshot's id, which must be there.
func (p *params) snapshotID(name string) catalog.SnapshotID { return p.parseSnapshot(p.need(name)) }

func (p *params) parseSnapshot(s string) catalog.SnapshotID {
	id, err := catalog.ParseSnapshotID(s)
	if err != nil && s != "" {
		p.fail("InvalidSnapshotID.Malformed", "The snapshot ID '%s' is malformed", s)
	}
	return id
}

// canonical returns the canonical id of the account that has a number. Names are not taken:
// whoever could try them would learn which there are.
func (q *request) canonical(number string) (string, error) {
	a, err := q.iam.AccountByID(q.ctx, number)
	if store.Is(err, store.KindNotFound) {
		return "", apiError("InvalidUserID.Malformed", fmt.Sprintf("There is no account with the number '%.80s'", number))
	}
	return a.CanonicalID, err
}
