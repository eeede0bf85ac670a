package manage

import (
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

const opRevertVolume = "revert volume"

// Revert makes a volume read as one of its snapshots, and returns a snapshot of its previous state.
func (h *Volumes) Revert(c *caller.Caller, name string, q client.RevertVolumeRequest) (*client.Snapshot, error) {
	if err := checkToken(opRevertVolume, q.Token); err != nil {
		return nil, err
	}
	previous, err := h.Ops.Revert(c, name, q.Snapshot, q.Token, h.checkReportedClients)
	if err != nil {
		return nil, err
	}
	return h.newSnapshot(c, previous, name)
}

// checkReportedClients fails unless every node that is up has reported its clients.
func (h *Volumes) checkReportedClients(answers []host.Presence) error {
	silent := unanswered(h.Nodes, "", answers)
	if len(silent) == 0 {
		return nil
	}
	return &store.Error{
		Op: opRevertVolume, Kind: store.KindUnavailable, Err: fmt.Errorf("%s did not report whether clients use it", strings.Join(silent, ", ")),
		Hint: "nothing was changed; see `cairn status`, and try again",
	}
}
