package host

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

// Exports returns the volumes as an NBD server offers them. An export is called by
// the volume's name or id; with "@" and the name or id of a snapshot behind it, it is that
// snapshot, read-only.
//
// To reservations, the client's host is what stands behind a ":" at the end of the
// export's name, else its IP address.
//
// Whose a volume is, and who the peer, is not asked here but by package nbdauth. Whom a
// volume's attachments keep away, [attached] says.
func (h *Host) Exports() nbd.Exports { return exports{h} }

type exports struct{ host *Host }

// found is what a name leads to.
type found struct {
	volume     catalog.VolumeID
	host       string            // of the client
	attachment uint64            // that the client comes under, see [attached]; 0: it needs none
	snapshot   *machine.Snapshot // nil: the volume itself
	reverted   uint64            // see [machine.Volume]
	encryption *machine.Encryption
	info       nbd.Info
}

// ExportName is the name of an export in its parts, see [Host.Exports].
type ExportName struct {
	Volume   string
	Snapshot string // with its "@"; empty: the volume itself
	Host     string // with its ":"; empty: the client's address
}

// SplitExport takes a name apart. Its parts, one behind the other, are the name again.
func SplitExport(name string) (x ExportName) {
	if i := strings.IndexByte(name, ':'); i >= 0 {
		name, x.Host = name[:i], name[i:]
	}
	if i := strings.IndexByte(name, '@'); i >= 0 {
		name, x.Snapshot = name[:i], name[i:]
	}
	x.Volume = name
	return x
}

func unknown(name string) error {
	return &store.Error{Op: "find export", Kind: store.KindNotFound, Resource: fmt.Sprintf("%.80q", name), Hint: "name a volume, as `cairn volume list` shows them"}
}

// find looks a name up for a peer.
func (e exports) find(ctx context.Context, peer nbd.Peer, name string) (*found, error) {
	x := SplitExport(name)
	host, named := strings.CutPrefix(x.Host, ":")
	if !named {
		host, _, _ = net.SplitHostPort(peer.Remote)
	}
	if x.Volume == "" {
		return nil, unknown(name)
	}
	id, err := e.host.cfg.Catalog.Resolve(ctx, x.Volume)
	if err != nil {
		return nil, err
	}
	f := &found{volume: id, host: host, info: nbd.Info{Name: name, Volume: id.String(), MultiConn: true, FastZero: true}}
	if snap, ok := strings.CutPrefix(x.Snapshot, "@"); ok {
		if err := e.snapshot(ctx, f, snap); err != nil {
			return nil, err
		}
		e.route(peer, f, id.String()+"@"+catalog.SnapshotID{Family: id.Family, Number: f.snapshot.ID}.String(), f.snapshot.Started)
		return f, nil
	}
	v, err := e.host.rows.Settings(ctx, id.Family, id.Branch)
	if err != nil {
		return nil, err
	}
	var ok bool
	if f.attachment, ok = attached(v, host, peer.Remote); !ok {
		return nil, &store.Error{Op: "attach volume", Kind: store.KindDenied, Reason: machine.ReasonAttachment, Resource: name, Hint: "the volume is not attached to this host; if it is attached to a named host, append that name, as in db:i-1"}
	}
	f.info.Size, f.info.Description = int64(v.Size)<<30, fmt.Sprintf("%d GiB %v", v.Size, v.Type)
	f.encryption = &v.Encryption
	f.reverted = v.Reverted
	e.route(peer, f, id.String(), v.Created)
	if f.info.Route != nil {
		f.info.Route.Claim = claimOf(&v.Reservations, host)
	}
	f.info.Rotational = v.Type.Rotational()
	return f, nil
}

func (e exports) snapshot(ctx context.Context, f *found, name string) error {
	id, err := e.host.cfg.Catalog.ResolveSnapshot(ctx, f.volume, name)
	if err != nil {
		return err
	}
	s, err := e.host.rows.Snapshot(ctx, f.volume.Family, id.Number)
	switch {
	case err != nil:
		return err
	case id.Family != f.volume.Family || s.Branch != f.volume.Branch:
		return unknown(f.info.Name)
	}
	f.snapshot, f.encryption, f.info.ReadOnly = s, &s.Encryption, true
	f.info.Size, f.info.Description = int64(s.Size)<<30, "snapshot of "+s.Started.Std().Format("2006-01-02 15:04:05")
	return nil
}

// List implements [nbd.Exports]. Volumes without a name are not listed.
func (e exports) List(ctx context.Context, _ nbd.Peer) ([]nbd.Listing, error) {
	names, err := e.host.cfg.Catalog.Names(ctx, "")
	var out []nbd.Listing
	for _, name := range slices.Sorted(maps.Values(names)) {
		out = append(out, nbd.Listing{Name: name})
	}
	return out, err
}

// Describe implements [nbd.Exports].
func (e exports) Describe(ctx context.Context, peer nbd.Peer, name string) (nbd.Info, error) {
	f, err := e.find(ctx, peer, name)
	if err != nil {
		return nbd.Info{}, err
	}
	if peer.Failover != nil && f.snapshot == nil {
		e.host.probes.note(f.volume, f.host)
		if peer.Failover.ListHosts {
			f.info.Route.Hosts, err = e.host.connectedHosts(ctx, f.volume)
		}
	}
	return f.info, err
}

// Snapshots implements [nbd.Exports]: those that the export came from, and that were never
// archived. An archived one is a full copy, of which nobody knows what
// has changed.
func (e exports) Snapshots(ctx context.Context, peer nbd.Peer, name string) (out []string, err error) {
	f, err := e.find(ctx, peer, name)
	if err != nil {
		return nil, err
	}
	for after := machine.SnapshotID(0); ; {
		p, err := e.host.rows.Snapshots(ctx, f.volume.Family, f.volume.Branch, after, machine.MaxPage)
		if err != nil {
			return nil, err
		}
		for i := range p.Snapshots {
			s := &p.Snapshots[i]
			if s.State == machine.SnapshotCompleted && s.Tier.Archived == 0 && (f.snapshot == nil || s.Seq < f.snapshot.Seq) {
				out = append(out, catalog.SnapshotID{Family: f.volume.Family, Number: s.ID}.String())
			}
		}
		if after = p.Next; !p.More {
			return out, nil
		}
	}
}

// confirm finds again what a client has attached: if its host was detached meanwhile, the
// client was not there yet to be expelled.
func (e exports) confirm(ctx context.Context, peer nbd.Peer, f *found) error {
	now, err := e.find(ctx, peer, f.info.Name)
	if err == nil && f.info.Route != nil {
		f.info.Route.Claim = now.info.Route.Claim // it must not be older than the epoch
	}
	if err == nil && now.attachment != f.attachment {
		return errDetached
	}
	if err == nil && now.reverted != f.reverted {
		return errReverted
	}
	return err
}

// Attach implements [nbd.Exports].
func (e exports) Attach(ctx context.Context, peer nbd.Peer, name string) (nbd.Export, error) {
	f, err := e.find(ctx, peer, name)
	if err == nil {
		err = crypt.Permit(ctx, e.host.cfg.Keys, f.volume.Family, f.encryption)
	}
	if err != nil {
		return nil, err
	}
	var d Device
	if f.snapshot != nil {
		d, err = e.host.OpenSnapshot(ctx, catalog.SnapshotID{Family: f.volume.Family, Number: f.snapshot.ID})
	} else {
		d, err = e.host.openPinned(ctx, f.volume, peer.Failover, f.info.Route, &Client{
			Host: f.host, Address: peer.Remote, Principal: peer.Principal, Since: time.Now(),
			id: hostID(f.host), attachment: f.attachment, reverted: &f.reverted, cut: peer.Disconnect,
		})
	}
	if err != nil {
		return nil, err
	}
	if err := e.confirm(ctx, peer, f); err != nil {
		d.Close()
		return nil, err
	}
	f.info.Size = d.Size()
	return &export{Device: d, family: f.volume.Family, info: f.info}, nil
}
