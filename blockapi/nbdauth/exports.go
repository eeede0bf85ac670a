package nbdauth

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/store"
)

// The actions of NBD. The first two are Cairn's own, on a volume's ARN: AWS has none, as its
// volumes are reached through instances. The others are on a snapshot's.
const (
	ActionRead     = "ec2:ClientRead"
	ActionWrite    = "ec2:ClientWrite"
	actionSnapshot = "ebs:GetSnapshotBlock"
	actionChanges  = "ebs:ListChangedBlocks"
)

// Exports are those of a host, for each peer as far as it may use them. The fields are set
// once; the methods may be called concurrently.
type Exports struct {
	Host      nbd.Exports // see host.Host.Exports
	Catalog   *catalog.Catalog
	Volumes   *control.Service
	Authority *Authority
	Region    string
	Audit     audit.Recorder // nil: none
}

var _ nbd.Exports = (*Exports)(nil)

// List implements [nbd.Exports]: the volumes that the peer may read, by their names, or by
// their ids if they have none.
func (e *Exports) List(ctx context.Context, peer nbd.Peer) (list []nbd.Listing, err error) {
	v := e.visitor(peer)
	if err := v.identify(ctx); err != nil {
		return nil, err
	}
	if !peer.TLS {
		return e.Host.List(ctx, peer)
	}
	names, err := e.Catalog.Names(ctx, v.account())
	if err != nil {
		return nil, err
	}
	for x, err := range e.Volumes.Volumes(ctx, v.account(), machine.VolumeActive, catalog.VolumeID{}) {
		if err != nil {
			return nil, err
		}
		if v.authorize(ActionRead, permit.Volume(e.Region, x)) == nil {
			list = append(list, nbd.Listing{Name: cmp.Or(names[x.ID], x.ID.String())})
		}
	}
	slices.SortFunc(list, func(a, b nbd.Listing) int { return strings.Compare(a.Name, b.Name) })
	return list, nil
}

// Describe implements [nbd.Exports]. Only a refusal is recorded: clients give up on it.
func (e *Exports) Describe(ctx context.Context, peer nbd.Peer, name string) (info nbd.Info, err error) {
	v := e.visitor(peer)
	if err = v.admit(ctx, name); err == nil {
		info, err = e.Host.Describe(v.context(ctx), v.peer, v.export)
	}
	if err != nil {
		v.record(ctx, eventConnect, err)
	}
	return v.describe(info), err
}

// Snapshots implements [nbd.Exports]: those whose changes the peer may ask for.
func (e *Exports) Snapshots(ctx context.Context, peer nbd.Peer, name string) (allowed []string, err error) {
	v := e.visitor(peer)
	if err := v.admit(ctx, name); err != nil {
		return nil, err
	}
	all, err := e.Host.Snapshots(v.context(ctx), v.peer, v.export)
	if err != nil || v.trusted() {
		return all, err
	}
	for _, id := range all {
		switch r, err := v.snapshot(ctx, id); {
		case err != nil && !store.Is(err, store.KindNotFound):
			return nil, err
		case err == nil && v.authorize(actionChanges, r) == nil:
			allowed = append(allowed, id)
		}
	}
	return allowed, nil
}

// Attach implements [nbd.Exports].
func (e *Exports) Attach(ctx context.Context, peer nbd.Peer, name string) (nbd.Export, error) {
	v := e.visitor(peer)
	var x nbd.Export
	err := v.admit(ctx, name)
	if v.readOnly && peer.Failover != nil {
		v.peer.Failover = &nbd.Failover{} // a reader has no writes to fence, and must not stall the writers
	}
	if err == nil {
		x, err = e.Host.Attach(v.context(ctx), v.peer, v.export)
	}
	v.record(ctx, eventConnect, err)
	if err != nil {
		return nil, err
	}
	return v.guard(ctx, x)
}

// Refused records a peer whose certificate was not accepted; see [nbd.TLS].
func (e *Exports) Refused(ctx context.Context, peer nbd.Peer, err error) {
	peer.TLS = true
	e.visitor(peer).record(ctx, eventConnect, err)
}
