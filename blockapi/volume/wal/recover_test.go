package wal

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// A holder that does not answer does not hold a recovery up.
func TestRecoveryDoesNotWaitForAll(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		e.journals.SetFaults(func(h uint32, _ string) (f memstore.JournalFault) {
			f.DropRequest = h == 3
			return f
		})
		began := time.Now()
		_, got := e.open()
		require.Equal(t, []byte{1}, got)
		require.LessOrEqual(t, time.Since(began), hedge)
	}, 1, 1, 1)
}

// One of three is not enough: another may have more. The error names who is missing.
func TestRecoveryNeedsEnoughHolders(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		e.journals.Kill(1)
		e.journals.Kill(3)
		cfg, v := e.claim()
		_, err := Recover(within(time.Minute), cfg, v)
		require.Equal(t, store.KindUnavailable, store.KindOf(err))
		require.ErrorContains(t, err, "[1 3]")
		e.journals.Start(3)
		_, got := e.open()
		require.Equal(t, []byte{1}, got)
	}, 1, 1, 1)
}

// Holders that were down with unsynced records vouch for nothing else: all are asked.
func TestRecoveryAfterALossOfPowerAsksAll(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		stop(l)
		e.journals.PowerOff(1)
		e.journals.Start(1)
		e.journals.Kill(2)
		cfg, v := e.claim()
		_, err := Recover(within(time.Minute), cfg, v)
		require.ErrorContains(t, err, "[2]")
		e.journals.Start(2)
		_, got := e.open()
		require.Equal(t, []byte{1}, got)
	}, 1, 1, 1)
}

// Disks that are gone for good are not waited for, but for a while: the list of disks
// may be behind.
func TestRecoveryWithoutRetiredDisks(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		stop(l)
		e.journals.Wipe(1)
		e.journals.Wipe(2)
		began := time.Now()
		_, got := e.open()
		require.Equal(t, []byte{1}, got)
		require.Greater(t, time.Since(began), retiredAfter)
	}, 1, 1, 1)
}

// A volume is impaired when acknowledged records may be lost, and only then.
func TestLossesAreTold(t *testing.T) {
	for _, x := range []struct {
		off, wiped []uint32
		flushed    bool
		impaired   bool
	}{
		{},
		{off: []uint32{1}},
		{off: []uint32{1, 2}, impaired: true},
		{off: []uint32{1, 2, 3}, flushed: true},
		{wiped: []uint32{3}},
		{wiped: []uint32{2, 3}, impaired: true},
	} {
		run(t, func(e *env) {
			l, _ := e.open()
			require.NoError(t, l.Wait(ctx, e.append(l, 1, 10), x.flushed))
			time.Sleep(time.Millisecond) // the third holder has it too
			stop(l)
			for _, h := range x.off {
				e.journals.PowerCycle(h)
			}
			for _, h := range x.wiped {
				e.journals.Wipe(h)
			}
			for range 2 { // nor does the next recovery take it back
				_, _ = e.open()
				v, err := e.client.Volume(ctx, e.ns, e.branch)
				require.NoError(t, err)
				require.Equal(t, x.impaired, v.Volume.Impaired, "%+v", x)
			}
		}, 1, 1, 1)
	}
}

// Of those that answer, the one with most counts.
func TestRecoveryTakesTheLongest(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		e.journals.SetFaults(func(h uint32, call string) (f memstore.JournalFault) {
			f.DropRequest = h == 2 && call == "append"
			return f
		})
		e.write(l, 2, 10)
		stop(l)
		e.journals.SetFaults(nil)
		e.journals.Kill(1)
		_, got := e.open()
		require.Equal(t, []byte{1, 2}, got)
	}, 1, 1, 1)
}

// What a recovery found is there for the next one, whichever holders that reaches.
func TestRecoveryStaysFound(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		e.journals.SetFaults(silent(1, "append"))
		lsn := e.append(l, 2, 10) // one holder gets it
		require.Error(t, l.Wait(within(time.Millisecond), lsn, false))
		stop(l)
		e.journals.SetFaults(nil)
		_, got := e.open()
		require.Equal(t, []byte{1, 2}, got)
		e.journals.Kill(1)
		_, got = e.open()
		require.Equal(t, []byte{1, 2}, got)
	}, 1, 1, 1)
}

// Sealed records are lost with their disks. The log goes on behind them.
func TestLostEnd(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		stop(l)
		l, _ = e.open()
		for _, h := range []uint32{1, 2, 3} {
			e.journals.Wipe(h)
		}
		stop(l)
		cfg, v := e.claim()
		r, err := Recover(ctx, cfg, v)
		require.NoError(t, err)
		require.Zero(t, r.Lost)
		require.EqualValues(t, 1, r.End)
	}, 1, 1, 1)
}
