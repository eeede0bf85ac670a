package qos

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

func TestUnlimitedNeverWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New(&machine.Spec{Size: 1, Type: machine.TypeGP2})
		for _, typ := range []machine.Type{machine.TypeUnlimited, machine.TypeGP2, machine.TypeUnlimited} {
			l.Set(&machine.Spec{Size: 1, Type: typ})
			began := time.Now()
			for range 1000 {
				require.NoError(t, l.Wait(t.Context(), true, 0, 32<<20))
			}
			require.Equal(t, typ == machine.TypeUnlimited, time.Since(began) == 0, typ)
		}
	})
}
