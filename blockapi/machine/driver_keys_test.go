package machine

import (
	"context"
	"hash/fnv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// oldLog sends the driver's steps as the logs of release 0.2.0 have them.
type oldLog struct{ store.Rows }

func (u oldLog) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	cmd[1] = byte(opReserve)
	return u.Rows.Do(ctx, ns, key, cmd, placed...)
}

func TestPodsAreRecordedFromVersion4(t *testing.T) {
	const pod = "worker_csi-1"
	hash := fnv.New64a()
	hash.Write([]byte(pod))
	e := newEnv(t)
	for c, lastPod := range map[*Client]uint32{e.c: 2, NewClient(oldLog{e.c.rows}): 0} {
		b := e.create(1)
		for _, step := range []ReserveStep{ReserveRegister, ReserveAcquire, ReserveClear} {
			r, err := c.Reserve(ctx, e.ns, &Reserve{Branch: b, Step: step, Host: pod, Key: hash.Sum64() | 1, Type: ReservedAccessExclusive})
			require.NoError(t, err)
			require.Equal(t, step == ReserveAcquire, r.May(pod, true))
		}
		require.Equal(t, lastPod, e.volume(b).Reservations.LastPod)
	}
}
