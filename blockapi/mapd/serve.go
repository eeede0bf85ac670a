package mapd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/blockapi/blockdev"
	"github.com/cairn-storage/cairn/blockapi/failover"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/handover"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// serve is the worker: it connects to the volume, creates or resumes its device, reports
// the mapping, and serves the device until that is removed. Only its supervisor ends it earlier.
func (o *Daemon) serve(ctx context.Context, log *slog.Logger) error {
	worker, ctx, err := handover.Supervised(context.WithoutCancel(ctx))
	if err != nil {
		return err
	}
	successor := worker.Inherited != nil // it replaces a worker, and so waits for the cluster
	d, resume, err := orphanedDevice(ctx, o.Name)
	if err != nil {
		return err
	}
	var previous Record
	if resume || successor {
		previous = ReadRecord(o.Name)
	}
	if resume {
		o.ReadOnly = d.ReadOnly()
	}
	v, err := o.awaitVolume(ctx, &previous, o.Wait || successor, log)
	if err != nil {
		return err
	}
	defer v.Close()
	if st := v.Status(); (resume || successor) && st.Identity != previous.Identity || resume && st.ReadOnly != d.ReadOnly() {
		return &store.Error{
			Op: "map", Resource: o.Name, Kind: store.KindConflict, Hint: "unmap it first",
			Err: fmt.Errorf("%s belongs to another volume of this name, or access to the volume has changed", blockdev.Link(o.Name)),
		}
	}
	var recorded Record
	record := func() error {
		st := v.Status()
		s := Record{Identity: st.Identity, Claim: st.Claim, Host: o.Host, Node: st.Server, Nodes: st.Servers, TLS: previous.TLS, Endpoints: previous.Endpoints, Worker: os.Getpid()}
		if s.Worker == recorded.Worker && s.Node == recorded.Node && slices.Equal(s.Nodes, recorded.Nodes) {
			return nil
		}
		err := s.write(o.Name)
		if err == nil {
			recorded = s
		}
		return err
	}
	if err := record(); err != nil {
		return err
	}
	var server *blockdev.Server
	if resume {
		server, err = blockdev.Resume(d, v)
	} else {
		server, err = blockdev.Create(o.Name, blockdev.Driver(o.Driver), v, v.Status().ReadOnly)
	}
	if err != nil {
		return err
	}
	log.Info("mapped", "device", server.Path, "resumed", resume)
	m := Describe(server.Device)
	m.OtherHosts = v.Status().OtherHosts
	if err := worker.Keep(m, nil, nil); err != nil {
		return err
	}
	for {
		if err := errors.Join(record(), server.Resize()); err != nil {
			log.Warn("cannot update the device or its state; retrying", "err", err)
		}
		select {
		case err := <-server.Done:
			log.Info("the device is gone", "device", server.Path)
			return err
		case <-v.Changed():
		case <-time.After(5 * time.Second):
		}
	}
}

// orphanedDevice returns the device that a dead worker has left, if it can be resumed. A loop
// device cannot, so it is removed.
func orphanedDevice(ctx context.Context, name string) (d blockdev.Device, resume bool, err error) {
	d, exists := blockdev.Find(name)
	if !exists || d.Driver == blockdev.NBD {
		return d, exists, nil
	}
	if awaitUnused(ctx, d) != nil {
		return d, false, &store.Error{
			Op: "map", Resource: name, Kind: store.KindConflict, Err: fmt.Errorf("the loop device %s has failed with its process, and %s", d.Path, d.User()),
			Hint: "unmount or close it, and map the volume again",
		}
	}
	return d, false, d.Remove()
}

// awaitVolume opens a volume. With wait it retries until the cluster has rejected it for good.
func (o *Daemon) awaitVolume(ctx context.Context, state *Record, wait bool, log *slog.Logger) (*failover.Volume, error) {
	reachable, logged := time.Now(), ""
	for pause := retry.Jittered(100*time.Millisecond, 2*time.Second, 0.5); ; _ = pause.Wait(ctx) {
		v, err := o.openVolume(ctx, state, log)
		switch kind := kindOf(err); {
		case err == nil, !wait, kind == store.KindInvalid, errors.Is(err, nbd.ErrNoFailover):
			return v, err
		case kind == store.KindUnavailable:
			reachable = time.Now()
		case time.Since(reachable) > failover.RejectedFor:
			return nil, err
		}
		if err.Error() != logged {
			logged = err.Error()
			log.Warn("waiting for the cluster", "err", err)
		}
	}
}
