package export

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/store"
)

// refusalEvery is how often the same refusal is recorded: a client that was cut off keeps trying.
const refusalEvery = 10 * time.Minute

// mountTime is how long the requests of one mount take, which are recorded once.
const mountTime = 5 * time.Second

// RecordMount tells the audit that a client has begun to use an export.
func (t *Table) RecordMount(ctx context.Context, e *Export, from netip.Addr) {
	if !t.mounts.current().put(use{e.Key, from}, true) {
		return
	}
	call := t.connection(e.Resource, e.Key.AccessPoint, from)
	call.Additional = map[string]any{"permissions": map[string]any{
		"ClientMount": true, "ClientWrite": !e.Mount.ReadOnly, "ClientRootAccess": !e.Mount.Squash,
	}}
	t.record(ctx, call)
}

// RefuseConnection records that a connection was refused before it named an export, and returns err.
func (t *Table) RefuseConnection(ctx context.Context, from netip.Addr, err error) error {
	return t.recordRefusal(ctx, t.connection(nil, "", from), err.Error(), err)
}

// refuse records a denial, and returns it. The log gets it too, because NFS cannot tell the client
// why. r is nil if no filesystem is concerned.
func (t *Table) refuse(ctx context.Context, r *guard.Resource, accessPoint string, from netip.Addr, err error) error {
	call := t.connection(r, accessPoint, from)
	return t.recordRefusal(ctx, call, fmt.Sprint(call.Input), err)
}

// recordRefusal records a denial once in [refusalEvery] for each client and subject, and returns it.
func (t *Table) recordRefusal(ctx context.Context, call *audit.Call, subject string, err error) error {
	if store.Is(err, store.KindDenied) && t.refusals.current().put(call.Remote+" "+subject, true) {
		t.cfg.Logger.Warn("refused an NFS client", "client", call.Remote, "err", err)
		call.Fail(err)
		t.record(ctx, call)
	}
	return err
}

// connection returns the event that Amazon EFS has for a mount.
func (t *Table) connection(r *guard.Resource, accessPoint string, from netip.Addr) *audit.Call {
	input := map[string]any{"protocol": "nfs"}
	call := &audit.Call{Service: "elasticfilesystem", Name: "NewClientConnection", Remote: from.String(), Input: input}
	if r == nil {
		return call
	}
	input["fileSystem"] = r.Name
	call.Touch(r.ARN(t.cfg.Region), r.Owner)
	if accessPoint != "" {
		input["accessPointId"] = accessPoint
		call.Touch(r.AccessPointARN(t.cfg.Region, accessPoint), r.Owner)
	}
	return call
}

func (t *Table) record(ctx context.Context, call *audit.Call) {
	if t.cfg.Audit != nil {
		t.cfg.Audit.Record(ctx, call)
	}
}
