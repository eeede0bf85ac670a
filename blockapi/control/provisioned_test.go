package control

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func TestProvisioningIsLimitedAcrossAccounts(t *testing.T) {
	e := newEnv(t)
	limits := map[string]int64{Operator: 10, alice: 100}
	e.quota = func(_ context.Context, owner string) (iam.Quota, error) {
		return iam.Quota{VolumeBytes: limits[owner] << 30}, nil
	}
	rejected := func(_ any, err error) {
		t.Helper()
		requireFails(t, err, store.KindTooLarge, machine.ReasonQuota)
		require.ErrorContains(t, err, "max_provisioned_percent allows 10 GiB")
	}
	v := e.volume(alice, "", 6)
	rejected(e.Create(ctx, bob, &CreateVolume{Attributes: sized(5)}))
	rejected(e.Create(ctx, alice, &CreateVolume{Volume: v.ID}))
	_, err := e.Create(ctx, bob, &CreateVolume{Token: "same", Attributes: sized(4)})
	require.NoError(t, err)
	rejected(e.Modify(ctx, alice, v.ID, &machine.Modify{Size: 7}))

	limits[Operator] = 9
	_, err = e.Create(ctx, bob, &CreateVolume{Token: "same", Attributes: sized(4)})
	require.NoError(t, err, "a retry adds nothing")
	bytes, err := e.Provisioned(ctx)
	require.NoError(t, err)
	require.EqualValues(t, 10<<30, bytes)
}
