package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestUnlimitedIsModifiedAtAnyRate(t *testing.T) {
	e := newEnv(t)
	b := e.create(1)
	grow := func(to Type) error {
		_, err := e.c.Modify(ctx, e.ns, &Modify{Branch: b, Size: e.volume(b).Size + 1, Type: to, ChangeType: to != e.volume(b).Type})
		if err != nil {
			return err
		}
		for _, state := range []ModificationState{ModificationOptimizing, ModificationCompleted} {
			_, err := e.c.AdvanceModification(ctx, e.ns, &AdvanceModification{b, state})
			require.NoError(t, err)
		}
		return nil
	}
	for range modificationsPerDay {
		require.NoError(t, grow(TypeGP3))
	}
	require.ErrorContains(t, grow(TypeGP3), "try again after 2026-03-05T05:06:07Z")
	for range 10 {
		require.NoError(t, grow(TypeUnlimited))
	}
	require.Equal(t, Spec{Size: 15, Type: TypeUnlimited}, e.volume(b).Spec)
	requireFails(t, grow(TypeGP3), store.KindConflict, ReasonRate)
}

func TestErrorsNameTheLimit(t *testing.T) {
	for want, s := range map[string]Spec{
		"io2 takes 4 to 65536 GiB":              {Size: 1, Type: TypeIO2},
		"gp3 of 10 GiB takes 3000 to 5000 IOPS": {Size: 10, IOPS: 6000},
		"gp3 takes 125 to 2000 MiB/s":           {Size: 10, Throughput: 1},
		"which is 750 MiB/s":                    {Size: 10, Throughput: 751},
		"IOPS can be set only for":              {Size: 1, Type: TypeUnlimited, IOPS: 100},
		"throughput can be set only for":        {Size: 1, Type: TypeGP2, Throughput: 200},
	} {
		require.ErrorContains(t, s.complete(), want)
	}
}
