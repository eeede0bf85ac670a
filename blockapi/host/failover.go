package host

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

// This file is the server's side of [nbd.Failover]. Its epochs are those of the volume's
// ownership: the journal rejects the writes of an epoch that is over, whichever process has
// delayed them and for however long.

// errEpochOver makes the NBD server hang up, so that the client reconnects in the new epoch.
var errEpochOver = &store.Error{Op: "use volume", Kind: store.KindMoved, Hint: "the volume has a new owner; connect again"}

func (s *site) epoch() uint64 {
	if s.own != nil {
		return s.own.epoch
	}
	return s.remote.address.epoch
}

// openPinned is openFor for a client that may have asked for failover. If it has, the device
// makes changes only in one epoch, which is noted in route.
func (h *Host) openPinned(ctx context.Context, id catalog.VolumeID, f *nbd.Failover, route *nbd.Route, c *Client) (Device, error) {
	if f == nil {
		return h.openFor(ctx, id, c)
	}
	p := h.use(id)
	defer h.unuse(p)
	if err := p.retire(ctx, f.Retire); err != nil {
		return nil, err
	}
	d, err := h.openFor(ctx, id, c)
	if err != nil {
		return nil, err
	}
	if s := p.site.Load(); s != nil {
		route.Epoch = s.epoch()
	}
	d.(*device).epoch = &route.Epoch
	return d, nil
}

// retire returns once the volume is served in a later epoch than the given one, or than the
// current one if that is older. It takes the volume over if necessary.
func (p *place) retire(ctx context.Context, epoch uint64) error {
	if epoch == 0 {
		return nil
	}
	row, err := p.host.rows.Volume(ctx, p.id.Family, p.id.Branch)
	if err != nil {
		return err
	}
	epoch = min(epoch, row.Volume.Epoch)
	raise(&p.retired, epoch)
	for ctx.Err() == nil {
		s, err := p.find(ctx)
		switch {
		case err != nil:
			return err
		case s.epoch() > epoch:
			return nil
		case s.own != nil:
			_ = p.giveUp(ctx, s, false) // if the flush fails, the next epoch replays the journal
		default:
			p.site.CompareAndSwap(s, nil)
		}
	}
	return ctx.Err()
}

// route describes an export to a peer that has asked for failover.
func (e exports) route(peer nbd.Peer, f *found, export string, created store.Time) {
	if peer.Failover != nil {
		identity := fmt.Sprintf("%s/%d/%x", export, created, f.attachment)
		if f.reverted != 0 {
			identity += fmt.Sprintf("/%d", f.reverted)
		}
		f.info.Route = &nbd.Route{Export: export, Identity: identity, Created: created.Std(), Servers: e.host.servers(f.volume)}
	}
}

const (
	// addressesFresh is the age at which the list of NBD addresses is collected again, and
	// addressesStale the age at which it is no longer handed out meanwhile.
	addressesFresh = 10 * time.Second
	addressesStale = time.Minute
)

// addresses caches the NBD addresses of the processes that respond.
type addresses struct {
	mu      sync.Mutex
	list    []string
	at      time.Time
	pending bool
}

// servers returns the NBD addresses of the cluster, or none if they are not known yet. It never
// waits, because clients ask when a process is silent. Any volume serves as id.
func (h *Host) servers(id catalog.VolumeID) []string {
	a := &h.addresses
	a.mu.Lock()
	defer a.mu.Unlock()
	age := time.Since(a.at)
	if age > addressesFresh && !a.pending {
		a.pending = h.start(func() {
			all, _ := h.Presences(h.life, id) // fails only when the host closes
			list := []string{h.cfg.Address}
			for _, p := range all {
				if p.Address != "" && !slices.Contains(list, p.Address) {
					list = append(list, p.Address)
				}
			}
			a.mu.Lock()
			defer a.mu.Unlock()
			a.list = list
			a.at = time.Now()
			a.pending = false
		})
	}
	if age > addressesStale {
		return nil
	}
	return a.list
}
