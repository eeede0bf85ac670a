package nbdauth

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// recheck is how often a connection's rights are asked for again.
	recheck = time.Second
	// patience is what one look-up gets then. With two of them a connection is still cut
	// within two seconds.
	patience = 400 * time.Millisecond
)

// guarded is an export for as long as its visitor may have it.
type guarded struct {
	nbd.Export
	info     nbd.Info
	stop     context.CancelFunc
	watching sync.WaitGroup
}

// Info implements [nbd.Export].
func (g *guarded) Info() nbd.Info { return g.info }

// Detach implements [nbd.Export].
func (g *guarded) Detach() {
	g.stop()
	g.watching.Wait()
	g.Export.Detach()
}

// guard takes an export over; on an error it is detached.
func (v *visitor) guard(ctx context.Context, x nbd.Export) (nbd.Export, error) {
	life, stop := context.WithCancel(context.Background())
	g := &guarded{Export: x, info: v.describe(x.Info()), stop: stop}
	if v.who == nil {
		return g, nil
	}
	ref := v.who.Reference()
	if err := v.confirm(ctx, ref); err != nil { // opening a volume may take long
		v.record(ctx, eventCut, err)
		g.Detach()
		return nil, err
	}
	g.watching.Go(func() { v.watch(life, ref) })
	return g, nil
}

// watch cuts the connection when the visitor has lost a right that he was given. One that he
// gains is for his next connection: NBD cannot tell a client.
func (v *visitor) watch(life context.Context, ref iam.Reference) {
	for range retry.Ticks(life, recheck) {
		if err := v.confirm(life, ref); err != nil && life.Err() == nil {
			v.peer.Disconnect()
			v.record(life, eventCut, err)
			return
		}
	}
}

// confirm refuses a visitor who may not do any more what he was admitted for, or of whom this
// node's copy of the registry cannot tell: what is missing there was removed.
func (v *visitor) confirm(ctx context.Context, ref iam.Reference) error {
	who, err := v.resolve(ctx, ref)
	if err != nil && !store.Is(err, store.KindNotFound) && !store.Is(err, store.KindDenied) {
		who, err = v.resolve(ctx, ref) // it may have come between the rows of one change
	}
	if err != nil {
		return err
	}
	v.who, v.conditional = who, false
	readOnly, err := v.decide()
	if v.conditional { // only such policies cost a read of the volume's row
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		if v.load(ctx) == nil { // else it is as it was last seen
			readOnly, err = v.decide()
		}
	}
	if err == nil && readOnly && !v.readOnly {
		err = v.authorize(ActionWrite, v.resource)
	}
	return err
}

func (v *visitor) resolve(ctx context.Context, ref iam.Reference) (*iam.Identity, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return v.Authority.users.Resolve(ctx, ref, clustertime.Now())
}
