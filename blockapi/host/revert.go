package host

import (
	"context"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// revertAttempts bounds how often a revert starts over because the volume was claimed.
const revertAttempts = 60

// errReverted ends a connection whose client may have cached what a revert has replaced.
var errReverted = &store.Error{Op: "use volume", Kind: store.KindConflict, Hint: "the volume was reverted to a snapshot; unmount it and connect again"}

// Revert reverts a volume that has no clients, and returns the snapshot of its previous state,
// which has every acknowledged write; see [machine.Revert]. Branch and Epoch are filled in.
// enough, unless it is nil, fails if a process that must report its clients has not responded.
//
// An owner is no sign of use: a volume keeps it after its last client, and gets one for a snapshot
// or to flush its journal. So the owner is asked to yield, as often as there is a new one.
//
// A client that connects after the processes were asked needs an owner, whose claim fails the
// command. One that was missed, because its process was silent, gets [errReverted].
func (h *Host) Revert(ctx context.Context, id catalog.VolumeID, x machine.Revert, enough func([]Presence) error) (machine.SnapshotID, error) {
	x.Branch = id.Branch
	pause := newBackoff()
	for range revertAttempts {
		previous, err := h.revertOnce(ctx, id, x, enough)
		switch store.ReasonOf(err) {
		case machine.ReasonEpoch:
		case machine.ReasonOwned, machine.ReasonUnflushed:
			if err := h.control(ctx, id, opYield, nil, nil); err != nil {
				return 0, err
			}
		default:
			return previous, err
		}
		if err := pause.Wait(ctx); err != nil {
			return 0, err
		}
	}
	return 0, &store.Error{Op: "revert volume", Kind: store.KindUnavailable, Resource: id.String(), Hint: "it was opened again and again; stop its clients and snapshots, and try again"}
}

func (h *Host) revertOnce(ctx context.Context, id catalog.VolumeID, x machine.Revert, enough func([]Presence) error) (machine.SnapshotID, error) {
	done, err := h.rows.RevertedBy(ctx, id.Family, x.Token)
	if err != nil {
		return 0, err
	}
	if done { // clients may be back; the command only repeats its reply, as epoch 0 is over
		x.Epoch = 0
		return h.rows.Revert(ctx, id.Family, &x)
	}
	row, err := h.rows.Volume(ctx, id.Family, id.Branch)
	if err != nil {
		return 0, err
	}
	if err := h.checkNoClients(ctx, id, enough); err != nil {
		return 0, err
	}
	x.Epoch = row.Volume.Epoch
	return h.rows.Revert(ctx, id.Family, &x)
}

func (h *Host) checkNoClients(ctx context.Context, id catalog.VolumeID, enough func([]Presence) error) error {
	all, err := h.Presences(ctx, id)
	if err != nil {
		return err
	}
	var clients []string
	for _, p := range all {
		for _, c := range p.Clients {
			clients = append(clients, c.Address)
		}
	}
	if len(clients) > 0 {
		return &store.Error{
			Op: "revert volume", Kind: store.KindConflict, Reason: machine.ReasonInUse, Resource: id.String(),
			Err:  fmt.Errorf("%d connected: %s", len(clients), strings.Join(clients[:min(len(clients), 8)], ", ")),
			Hint: "unmount it and disconnect its clients first",
		}
	}
	if enough == nil {
		return nil
	}
	return enough(all)
}

// predates reports whether the request's client connected before the revert of an epoch.
func (q *request) predates(reverted uint64) bool { return q.reverted != nil && *q.reverted < reverted }
