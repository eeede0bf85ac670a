package host

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// revertAttempts bounds how often a revert starts over because the volume was claimed.
const revertAttempts = 60

const (
	// mappingSilence is how long a mapping must not have probed to count as ended. It probes every
	// second, and takes up to 3 seconds to leave a failed node.
	mappingSilence = 5 * time.Second
	// lateProbe is how long the last probe of a mapping that has ended may be on its way.
	lateProbe = time.Second
)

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
	if err := h.awaitUnused(ctx, id, &row.Volume.Reservations, enough); err != nil {
		return 0, err
	}
	x.Epoch = row.Volume.Epoch
	return h.rows.Revert(ctx, id.Family, &x)
}

// awaitUnused fails if a volume has a client, or a mapping that is between two connections.
// Hosts that are fenced do not count.
func (h *Host) awaitUnused(ctx context.Context, id catalog.VolumeID, r *machine.Reservations, enough func([]Presence) error) error {
	began := time.Now()
	for {
		elapsed := time.Since(began)
		all, err := h.Presences(ctx, id)
		if err != nil {
			return err
		}
		if err := checkNoClients(id, r, all, enough); err != nil {
			return err
		}
		host, age := latestProbe(all, r)
		if age == mappingSilence {
			return nil
		}
		if age < elapsed-lateProbe {
			return &store.Error{
				Op: "revert volume", Kind: store.KindConflict, Reason: machine.ReasonInUse, Resource: id.String(),
				Err: fmt.Errorf("the host %q has it mapped and is reconnecting", host), Hint: "unmount and unmap it there first",
			}
		}
		if err := retry.Sleep(ctx, min(time.Second, mappingSilence-age)); err != nil {
			return err
		}
	}
}

// latestProbe returns the host with access that was heard last. The age is at most [mappingSilence].
func latestProbe(all []Presence, r *machine.Reservations) (host string, age time.Duration) {
	age = mappingSilence
	for _, p := range all {
		for prober, ago := range p.Probes {
			if ago < age && r.May(prober, false) {
				host, age = prober, ago
			}
		}
	}
	return host, age
}

func checkNoClients(id catalog.VolumeID, r *machine.Reservations, all []Presence, enough func([]Presence) error) error {
	var clients []string
	for _, p := range all {
		for _, c := range p.Clients {
			if r.May(c.Host, false) {
				clients = append(clients, fmt.Sprintf("%s as host %q", c.Address, c.Host))
			}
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
