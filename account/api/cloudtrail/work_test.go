package cloudtrail

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// scheduled runs a test in virtual time, in which the scheduler delivers the trail "main".
func scheduled(t *testing.T, test func(*testing.T, *env)) {
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t)
		e.cfg.Now = time.Now
		e.jobs = schedule.Start(e.rows, time.Now, e.cfg.Logger)
		defer e.jobs.Close()
		e.DeliverBy(e.s3.Transport)
		e.startTrail()
		time.Sleep(time.Minute)
		test(t, e)
	})
}

func TestAnIdleTrailIsReadOnlyForItsDigests(t *testing.T) {
	scheduled(t, func(t *testing.T, e *env) {
		e.rows.reads.Store(0)
		time.Sleep(50 * time.Minute)
		require.Zero(t, e.rows.reads.Load())
		time.Sleep(70 * time.Minute)
		require.Equal(t, 2, e.chain())

		e.call("StopLogging", `{"Name":"main"}`)
		time.Sleep(time.Minute)
		e.rows.reads.Store(0)
		time.Sleep(24 * time.Hour)
		require.Zero(t, e.rows.reads.Load())
		require.Equal(t, 3, e.chain())
	})
}

func TestARecordWakesAnIdleTrail(t *testing.T) {
	scheduled(t, func(t *testing.T, e *env) {
		time.Sleep(10 * time.Minute)
		for i := range 2 { // the second waits for the time between log files
			e.do("PUT", fmt.Sprint("/bucket-", i), "")
			time.Sleep(20 * time.Second)
		}
		time.Sleep(time.Minute)
		require.Equal(t, 2, e.delivered("logs")["CreateBucket"])

		e.call("DeleteTrail", `{"Name":"main"}`)
		time.Sleep(time.Minute)
		require.Empty(t, e.trails.Of(e.account()))
	})
}

func TestAnIdleTrailGoesWithItsAccount(t *testing.T) {
	scheduled(t, func(t *testing.T, e *env) {
		account := e.account()
		e.call("StopLogging", `{"Name":"main"}`)
		time.Sleep(10 * time.Minute)
		n, err := e.rows.ReadName(t.Context(), store.NameAccount, "acme")
		require.NoError(t, err)
		require.NoError(t, e.rows.DeleteName(t.Context(), n.Kind, n.Name, n.Gen))
		time.Sleep(time.Minute)
		require.Empty(t, e.trails.Of(account))
	})
}

// The registry and the table are in different groups, so a recovery may keep more of the table.
func TestATrailDeliversAfterItsLatestSettingsWereLost(t *testing.T) {
	e := newEnv(t)
	e.startTrail()
	require.NoError(t, e.pass(0))
	latest, err := e.rows.ReadName(t.Context(), store.NameTrails, e.account())
	require.NoError(t, err)
	require.NoError(t, e.rows.DeleteName(t.Context(), latest.Kind, latest.Name, latest.Gen))
	earlier, err := e.rows.CreateName(t.Context(), latest)
	require.NoError(t, err)
	require.Less(t, earlier.Gen, latest.Gen)
	require.NoError(t, e.trails.Refresh(t.Context()))

	e.do("PUT", "/bucket", "")
	require.NoError(t, e.pass(2*time.Minute))
	require.Equal(t, 1, e.delivered("logs")["CreateBucket"])
}
