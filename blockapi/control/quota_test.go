package control

import (
	"context"
	"log/slog"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control/controltest"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// limit gives alice a quota.
func (e *env) limit(volumes, gib int64) {
	e.quota = func(_ context.Context, owner string) (q iam.Quota, _ error) {
		if owner == alice {
			q = iam.Quota{Volumes: volumes, VolumeBytes: gib << 30}
		}
		return q, nil
	}
}

func sized(gib uint32) machine.Attributes { return machine.Attributes{Spec: machine.Spec{Size: gib}} }

func TestQuotaByEveryWay(t *testing.T) {
	e := newEnv(t)
	e.limit(3, 10)
	v := e.volume(alice, "db", 6)
	snap := e.snapshot(alice, v)
	refused := func(_ any, err error) {
		t.Helper()
		requireFails(t, err, store.KindTooLarge, machine.ReasonQuota)
	}
	hers := sized(5)
	hers.User = alice
	refused(e.Create(ctx, alice, &CreateVolume{Attributes: sized(5)}))
	refused(e.Create(ctx, Operator, &CreateVolume{Attributes: hers}))
	refused(e.Create(ctx, alice, &CreateVolume{Volume: v.ID}))
	refused(e.Create(ctx, alice, &CreateVolume{Snapshot: snap.ID}))
	refused(e.Create(ctx, alice, &CreateVolume{Snapshot: snap.ID, Encrypt: Encrypt{On: true}}))
	refused(e.Modify(ctx, Operator, v.ID, &machine.Modify{Size: 11}))
	e.volume(bob, "", 100)

	e.host.Down.Store(true) // the modification is begun, and stays under way
	_, err := e.Modify(ctx, alice, v.ID, &machine.Modify{Size: 8})
	require.NoError(t, err)
	e.host.Down.Store(false)
	refused(e.Create(ctx, alice, &CreateVolume{Attributes: sized(3)}))

	binned := e.volume(alice, "", 1)
	e.volume(alice, "", 1)
	e.limit(3, 0)
	refused(e.Create(ctx, alice, &CreateVolume{Attributes: sized(1)}))
	require.NoError(t, e.Delete(ctx, alice, binned.ID, 7, false))
	last := e.volume(alice, "", 1)
	refused(nil, e.Restore(ctx, alice, binned.ID))

	e.limit(1, 0) // who has too many may still change them
	_, err = e.Modify(ctx, alice, last.ID, &machine.Modify{Size: 2})
	require.NoError(t, err)
}

// TestQuotaAndTokens (EB-14): the request that filled the quota can be repeated, and its token
// makes room for no other.
func TestQuotaAndTokens(t *testing.T) {
	e := newEnv(t)
	v := e.volume(alice, "", 1)
	snap := e.snapshot(alice, v)
	for i, x := range []CreateVolume{{Attributes: sized(1)}, {Snapshot: snap.ID}, {Snapshot: snap.ID, Encrypt: Encrypt{On: true}}} {
		x.Token = "same"
		e.limit(int64(i)+1, 0)
		_, err := e.Create(ctx, alice, &x)
		requireFails(t, err, store.KindTooLarge, machine.ReasonQuota)
		e.limit(int64(i)+2, 0)
		first, err := e.Create(ctx, alice, &x)
		require.NoError(t, err)
		again, err := e.Create(ctx, alice, &x)
		require.NoError(t, err)
		require.Equal(t, first.ID, again.ID)
	}
}

// slowRows is a store whose commands take their time, so that callers meet.
type slowRows struct{ store.Store }

func (s slowRows) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	time.Sleep(time.Millisecond)
	return s.Store.Do(ctx, ns, key, cmd, placed...)
}

// TestQuotaIsExact has many processes make volumes at once, while one has died with the lease.
func TestQuotaIsExact(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t)
		e.limit(5, 0)
		_, err := e.catalog.Lease(ctx, alice, "quota/"+alice, quotaLease, time.Now)
		require.NoError(t, err)
		time.Sleep(quotaLease - time.Second)
		var wg sync.WaitGroup
		errs := make([]error, 12)
		for i := range errs {
			other := New(Config{Store: slowRows{e.mem}, Keys: controltest.Keys(e.mem), Host: e.host, Quota: e.quota, Logger: slog.New(slog.DiscardHandler)})
			wg.Go(func() {
				_, errs[i] = other.Create(ctx, alice, &CreateVolume{Token: strconv.Itoa(i), Attributes: sized(1)})
			})
		}
		began := time.Now()
		wg.Wait()
		require.InDelta(t, 1.5, time.Since(began).Seconds(), 0.5, "they wait for the dead one, and not for each other's leases to run out")
		made := 0
		for _, err := range errs {
			if err == nil {
				made++
			} else {
				requireFails(t, err, store.KindTooLarge, machine.ReasonQuota)
			}
		}
		require.Equal(t, 5, made)
		require.Len(t, e.volumes(alice, machine.VolumeActive, catalog.VolumeID{}), 5)
	})
}

func TestSharedSnapshots(t *testing.T) {
	e := newEnv(t)
	v := e.volume(alice, "", 1)
	_, shared, public, yes := e.snapshot(alice, v), e.snapshot(alice, v), e.snapshot(alice, v), true
	require.NoError(t, e.Share(ctx, alice, shared.ID, &machine.ShareSnapshot{Add: []string{bob}}))
	require.NoError(t, e.Share(ctx, alice, public.ID, &machine.ShareSnapshot{Public: &yes}))
	listed := func(who string) (ids []catalog.SnapshotID) {
		for s, err := range e.SharedSnapshots(ctx, who) {
			require.NoError(t, err)
			ids = append(ids, s.ID)
		}
		return ids
	}
	require.Equal(t, []catalog.SnapshotID{shared.ID, public.ID}, listed(Operator))
	require.Empty(t, listed(bob))
	require.NoError(t, e.SetPublicSharing(ctx, alice, SharingBlocked))
	require.Equal(t, []catalog.SnapshotID{shared.ID}, listed(alice))
}
