package iam_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

func TestGuessesAreSlowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, wrong := world(t), errors.New("wrong")
		// guess returns how many of a minute's guesses were looked at.
		guess := func(who *iam.Identity) (looked int) {
			for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(time.Millisecond) {
				require.Error(t, w.IAM.Attempt(t.Context(), who, func() error { looked++; return wrong }))
			}
			return looked
		}
		right := func(who *iam.Identity) error { return w.IAM.Attempt(t.Context(), who, func() error { return nil }) }

		strong := w.Identity(w.Root("a"))
		require.InDelta(t, 100+60+300, guess(strong), 10)
		began := time.Now()
		require.NoError(t, right(strong), "nobody can lock its holder out")
		require.Zero(t, time.Since(began))

		chosen := &iam.Identity{AccessKey: "admin", Secret: "password"}
		require.InDelta(t, 100+60, guess(chosen), 2)
		time.Sleep(time.Second)
		require.NoError(t, right(chosen))
	})
}

func TestBudgets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := world(t), t.Context()
		a, other := w.Identity(w.Root("a")).CanonicalID, w.Identity(w.Root("b")).CanonicalID
		set := func(q iam.Quota) { require.NoError(t, w.IAM.SetQuota(ctx, iam.Account{Name: "a", CanonicalID: a}, q)) }
		admit := func(id string) *iam.Pass {
			p, err := w.IAM.Admit(ctx, id)
			require.NoError(t, err)
			return p
		}

		set(iam.Quota{Concurrency: 1})
		p := admit(a)
		_, err := w.IAM.Admit(ctx, a)
		require.Equal(t, iam.ReasonBudget, store.ReasonOf(err))
		admit(other)
		_, err = w.IAM.AdmitPublic(ctx, a)
		require.NoError(t, err, "the public has a budget of its own")
		p.Done()
		admit(a).Done()

		set(iam.Quota{Requests: 50})
		admitted := 0
		for range 10_000 {
			if p, err := w.IAM.Admit(ctx, a); err == nil {
				admitted++
				p.Done()
			}
			time.Sleep(time.Millisecond)
		}
		require.InDelta(t, 50+10*50, admitted, 1)

		set(iam.Quota{Bandwidth: 1 << 20})
		began := time.Now()
		require.NoError(t, admit(a).Wait(ctx, 5<<20))
		require.NoError(t, admit(a).Wait(ctx, 6<<20))
		require.InDelta(t, 10, time.Since(began).Seconds(), 0.01)
	})
}
