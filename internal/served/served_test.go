package served

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

var photos = Subject{Kind: store.KindObject, Name: "photos"}

// serve runs a request whose one step takes some time and ends with an error, or nil.
func serve(tally *Tally, took time.Duration, err error) {
	ctx, r := tally.Begin(context.Background(), Subject{Kind: store.KindObject})
	About(ctx, photos.Name, false)
	wait := Await(ctx)
	time.Sleep(took)
	wait.End(err)
	r.End(err)
}

func troublesOf(tally *Tally) []Trouble {
	troubles, _ := tally.Troubles()
	return troubles
}

func TestOnlyTheClustersFailuresCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tally := NewTally()
		serve(tally, 0, &store.Error{Kind: store.KindNotFound})
		serve(tally, 0, &store.Error{Kind: store.KindNoSpace, Reason: "quota"})
		serve(tally, time.Second, context.Canceled)
		_, slowClient := tally.Begin(t.Context(), photos)
		time.Sleep(time.Minute)
		require.Empty(t, troublesOf(tally))
		slowClient.End(errors.New("the body ended early"))
		require.Zero(t, tally.Failures())

		serve(tally, 0, &store.Error{Kind: store.KindNoSpace})
		serve(tally, abandonedAfter, context.Canceled)
		serve(tally, 0, &store.Error{Kind: store.KindCorrupt})
		require.EqualValues(t, 3, tally.Failures())
		found := troublesOf(tally)[0]
		require.Equal(t, Trouble{Subject: photos, Failed: 3, Since: found.Since, Unbroken: abandonedAfter, Cause: store.KindCorrupt}, found)
	})
}

func TestFailuresAreRememberedBesideSuccessesAndThenForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tally := NewTally()
		serve(tally, 0, context.DeadlineExceeded)
		serve(tally, time.Second, context.DeadlineExceeded)
		serve(tally, 0, nil)
		require.Equal(t, 2, troublesOf(tally)[0].Failed)
		require.Zero(t, troublesOf(tally)[0].Unbroken)
		time.Sleep(Memory + time.Second)
		require.Empty(t, troublesOf(tally))
		require.Empty(t, tally.subjects)
	})
}

func TestAnyAnswerEndsASeriesOfFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tally := NewTally()
		failBoth := func() {
			serve(tally, 0, context.DeadlineExceeded)
			tally.Await(Subject{Kind: store.KindObject}).End(context.DeadlineExceeded)
		}
		failBoth()
		serve(tally, HungAfter, &store.Error{Kind: store.KindNotFound})
		failBoth()
		require.Len(t, troublesOf(tally), 2)
		require.Zero(t, troublesOf(tally)[0].Unbroken)
	})
}

func TestRequestsHangOnlyWithoutProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tally := NewTally()
		queued := tally.Await(photos)
		for range 3 {
			serve(tally, HungAfter/2, nil)
			require.Empty(t, troublesOf(tally))
		}
		time.Sleep(HungAfter)
		require.Equal(t, 1, troublesOf(tally)[0].Hung)
		queued.End(nil)
		require.Empty(t, troublesOf(tally))
	})
}

func TestGateEndsConnectionsWhileItIsShut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var gate Gate
		ended := make(chan string, 3)
		gate.Guard(func() { ended <- "before" })
		gate.Set(true)
		synctest.Wait()
		require.Empty(t, ended)
		gate.Set(false)
		require.Equal(t, "before", <-ended)
		gate.Guard(func() { ended <- "during" })
		require.Equal(t, "during", <-ended)
		gate.Set(true)
		gate.Guard(func() { ended <- "after" })
		synctest.Wait()
		require.Empty(t, ended)
	})
}
