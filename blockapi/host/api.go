package host

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume"
	"github.com/cairn-storage/cairn/store"
)

// Snapshot takes a snapshot of the volume as it is now, with every write that was
// answered before; see [machine.CreateSnapshot]. Epoch and LSN are filled in.
func (h *Host) Snapshot(ctx context.Context, id catalog.VolumeID, x *machine.CreateSnapshot) (machine.SnapshotID, error) {
	c := *x
	c.Branch, c.Token = id.Branch, repeatable(c.Token)
	var n machine.SnapshotID
	err := h.control(ctx, id, opSnapshot, &c, &n)
	return n, err
}

// Clone makes a volume that begins as this one is now, with every write that was
// answered before; see [machine.CreateVolume]. Head, Epoch and LSN are filled in.
func (h *Host) Clone(ctx context.Context, id catalog.VolumeID, x *machine.CreateVolume) (machine.Branch, error) {
	c := *x
	c.Head, c.Token = id.Branch, repeatable(c.Token)
	var b machine.Branch
	err := h.control(ctx, id, opClone, &c, &b)
	return b, err
}

// repeatable makes sure that a command has a token: it may have to be sent to a
// second owner, when nobody knows what the first one did.
func repeatable(token string) string {
	if token == "" {
		return rand.Text()
	}
	return token
}

// Reload makes a change of the volume's row hold: its size, type, performance or flags,
// its reservations, and its attachments if it has Multi-Attach. What these forbid is not
// done any more when it returns. A modification that has begun is brought to its end. It
// may be repeated.
func (h *Host) Reload(ctx context.Context, id catalog.VolumeID) error {
	if err := h.advance(ctx, id, machine.ModificationOptimizing); err != nil {
		return err
	}
	row, err := h.rows.Volume(ctx, id.Family, id.Branch)
	if err != nil {
		return err
	}
	if row.Volume.MultiAttach {
		h.expel(ctx, id) // first, so that nobody waits for requests of theirs that get nowhere
	}
	if row.Volume.Owner != "" { // else the next owner reads the row
		if err := h.reloadOwner(ctx, id, row.Volume.Epoch); err != nil {
			return err
		}
	}
	return h.advance(ctx, id, machine.ModificationCompleted)
}

// reloadOwner has the owner of an epoch, or a later one, read the volume's row. This process may
// still know an earlier owner, which would respond although another one serves the clients.
func (h *Host) reloadOwner(ctx context.Context, id catalog.VolumeID, epoch uint64) error {
	p := h.use(id)
	defer h.unuse(p)
	if err := p.retire(ctx, epoch-1); err != nil {
		return err
	}
	return p.do(ctx, &request{op: opReload})
}

// advance takes a modification to a state, unless it is there or there is none.
func (h *Host) advance(ctx context.Context, id catalog.VolumeID, to machine.ModificationState) error {
	_, err := h.rows.AdvanceModification(ctx, id.Family, &machine.AdvanceModification{Branch: id.Branch, State: to})
	if store.Is(err, store.KindConflict) && store.ReasonOf(err) == machine.ReasonState {
		return nil
	}
	return err
}

// Release flushes the volume, wherever it is served, and gives it up, so that it
// can be deleted. Clients that use it are told to leave.
func (h *Host) Release(ctx context.Context, id catalog.VolumeID) error {
	row, err := h.rows.Volume(ctx, id.Family, id.Branch)
	if err == nil && row.Volume.Owner != "" {
		err = h.control(ctx, id, opRelease, nil, nil)
	}
	if err != nil {
		return err
	}
	// Clients elsewhere that have no requests now would never hear of it.
	h.everyone(ctx, func(ctx context.Context, process string) { _ = h.query(ctx, process, id, opLeave, nil) })
	return nil
}

// Stats is how a volume does at its owner. What is counted, is counted since that
// process became the owner.
type Stats struct {
	Owner                 string // [store.Peers.Self] of the process; empty: none, and the rest is zero
	Reads, Writes         uint64
	ReadBytes, WriteBytes uint64
	ReadTime, WriteTime   time.Duration // from a request's arrival to its end, all added up
	Failed                uint64
	Idle                  time.Duration // without any request
	Queue                 int64         // requests that wait or run
	Balance               float64       // share of its credits
	volume.Stats
}

// Stats asks the volume's owner how it does. It never makes anybody the owner.
func (h *Host) Stats(ctx context.Context, id catalog.VolumeID) (Stats, error) {
	row, err := h.rows.Volume(ctx, id.Family, id.Branch)
	if err != nil || row.Volume.Owner == "" {
		return Stats{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var st Stats
	err = h.query(ctx, row.Volume.Owner, id, opStats, &st)
	return st, err
}
