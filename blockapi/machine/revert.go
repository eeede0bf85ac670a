package machine

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Revert makes a volume read as one of its snapshots, and keeps its previous state as a new
// snapshot. It touches no chunk row; see [reversion]. The volume keeps its size.
//
// The volume must have no attachment and no owner, and its journal must be flushed. The CSI driver
// must not hold it: its key vouches for a node's device, or that the volume may be formatted.
type Revert struct {
	Token    string
	Branch   Branch
	Epoch    uint64 // in which the caller found the volume unused
	Snapshot SnapshotID
	Previous SnapshotAttributes // of the new snapshot
}

func (x *Revert) wire(c *wire.Coder) {
	c.Str(&x.Token, maxText)
	wire.U32(c, &x.Branch)
	wire.U64(c, &x.Epoch)
	wire.U32(c, &x.Snapshot)
	x.Previous.wire(c)
}

func (x *Revert) token() string { return x.Token }

func (x *Revert) request() wirer {
	r := *x
	r.Epoch = 0
	return &r
}

func (x *Revert) apply(c *change) (wirer, error) {
	if old, err := c.repeated(); err != nil || old != nil {
		return old.created(), err
	}
	r, vol, err := c.activeVolume(x.Branch)
	if err != nil {
		return nil, err
	}
	src, err := x.source(c, vol)
	if err != nil {
		return nil, err
	}
	if err := x.checkIdle(c, r, vol); err != nil {
		return nil, err
	}
	previous, err := c.newSnapshot(x.Branch, r, &x.Previous)
	if err != nil {
		return nil, err
	}
	previous.LSN = r.flushed
	previous.Size = vol.Size
	previous.Encryption = vol.Encryption
	if err := c.complete(previous, r); err != nil {
		return nil, err
	}
	if err := c.beginReversion(x.Branch, r, src.layer); err != nil {
		return nil, err
	}
	r.mapped = src.mapped
	r.epoch++
	r.reverted = r.epoch
	c.putBranch(x.Branch, r)
	return &Created{x.Branch, previous.ID}, nil
}

// source returns the data of the snapshot. That of another volume is rejected: its branch may pin
// this one.
func (x *Revert) source(c *change, vol *volumeRec) (*source, error) {
	s, err := c.snapshot(x.Snapshot)
	if err != nil {
		return nil, err
	}
	if s.Branch != x.Branch {
		return nil, refuse(store.KindInvalid, ReasonUnrelated, "it is a snapshot of another volume; create a volume from it instead", "%v", x.Snapshot)
	}
	src, err := c.snapshotSource(x.Snapshot)
	if err != nil {
		return nil, err
	}
	return src, c.checkSource(&vol.Attributes, src)
}

// checkIdle rejects an owner even if its lease has ended, because it may still serve the volume.
func (x *Revert) checkIdle(c *change, r *branchRec, vol *volumeRec) error {
	podHost := vol.reservations.PodHost()
	switch {
	case podHost != "":
		hint := fmt.Sprintf("it is reserved for pods on %s; stop them first, or if none is left, fence that host as in docs/operate/kubernetes.md", podHost)
		return refuse(store.KindConflict, ReasonInUse, hint, "%v", x.Branch)
	case len(vol.attachments) > 0:
		return refuse(store.KindConflict, ReasonInUse, "detach it first", "%v", x.Branch)
	case len(r.reversions) >= maxReversions:
		hint := fmt.Sprintf("at most %d reverts may await their background work; try again in a few minutes", maxReversions)
		return refuse(store.KindTooLarge, ReasonLimit, hint, "%v", x.Branch)
	case r.epoch != x.Epoch:
		return staleEpoch(x.Branch, r, x.Epoch)
	case r.owner != "":
		return refuse(store.KindConflict, ReasonOwned, "its owner must release it first", "%v", x.Branch)
	case len(r.pending) > 0:
		return refuse(store.KindConflict, ReasonUnflushed, "a snapshot waits for its journal", "%v", x.Branch)
	}
	return c.checkClean(x.Branch, r)
}

// Revert returns the snapshot of the volume's previous state. Call Sweep.
func (c *Client) Revert(ctx context.Context, family store.NS, x *Revert) (SnapshotID, error) {
	var r Created
	err := c.do(ctx, family, opRevert, x, &r)
	return r.Snapshot, err
}

// RevertedBy reports whether a [Revert] with a token has taken effect.
func (c *Client) RevertedBy(ctx context.Context, family store.NS, token string) (bool, error) {
	var r Created
	err := c.ask(ctx, family, queryToken, &askToken{hashToken(opRevert, token)}, &r)
	return r.Snapshot != 0, err
}
