package handover

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestWorkerProcess is the worker of TestSupervisor. It counts its runs in a state table, and crashes
// until there were enough.
func TestWorkerProcess(t *testing.T) {
	var crashes uint64
	if _, err := fmt.Sscan(os.Getenv("WORKER_CRASHES"), &crashes); err != nil {
		t.Skip("it is run by TestSupervisor")
	}
	w, _, err := Supervised(context.Background())
	require.NoError(t, err)
	key, records := Key{Kind: 1}, Records{}
	if w.Inherited != nil {
		records, err = ReadStateTable(w.Inherited.StateTable)
		require.NoError(t, err)
		require.Len(t, records, 1)
	}
	stateTable, err := NewStateTable()
	require.NoError(t, err)
	require.NoError(t, w.Keep("state", os.Stdin, stateTable))
	stateTable.Set(Key{Kind: 2}, Value{})
	stateTable.Set(key, Value{records[key][0] + 1})
	stateTable.Delete(Key{Kind: 2})
	fmt.Print(records[key][0])
	if records[key][0] == crashes {
		w.Release()
	}
	os.Exit(7)
}

func TestSupervisor(t *testing.T) {
	run := func(crashes int) (string, int, error) {
		var out strings.Builder
		s := Supervisor{
			Log: slog.New(slog.DiscardHandler), Started: func() {}, Repair: func(f *os.File) (*os.File, error) { return f, nil },
			Command: func() *exec.Cmd {
				c := exec.Command(os.Args[0], "-test.run=^TestWorkerProcess$")
				c.Env, c.Stdout = append(os.Environ(), fmt.Sprint("WORKER_CRASHES=", crashes)), &out
				return c
			},
		}
		code, err := s.Run(t.Context())
		return out.String(), code, err
	}
	out, code, err := run(3)
	require.NoError(t, err)
	require.Equal(t, "0123", out)
	require.Equal(t, 7, code)

	out, _, err = run(100)
	require.ErrorContains(t, err, "10 times in a row")
	require.Equal(t, "0123456789", out)
}

// A killed worker's main thread never becomes a zombie while it waits for the next worker.
func TestEndedSeesAStuckMainThread(t *testing.T) {
	stat := func(state, pending string) []byte {
		return []byte("7 (a) b) " + state + " 1 7 7 0 -1 4194560 9 0 0 0 1 1 0 0 20 0 1 0 5 4096 1 9 0 0 0 0 0 " + pending + " 0 0 0 0 0 0 17 1")
	}
	require.True(t, ended(stat("Z", "0")))
	require.True(t, ended(stat("D", "256")))
	require.False(t, ended(stat("D", "0")))
	require.False(t, ended(stat("S", "16384")))
	require.False(t, ended(nil))
}

// TestStateWorkerProcess is the worker of TestSupervisorAsksItsCaller. It leaves a checkpoint without
// a file. The first two then crash, and the third waits to be killed.
func TestStateWorkerProcess(t *testing.T) {
	if os.Getenv("STATE_WORKER") == "" {
		return
	}
	w, ctx, err := Supervised(context.Background())
	require.NoError(t, err)
	run := 0
	if w.Inherited != nil {
		require.NoError(t, json.Unmarshal(w.Inherited.State, &run))
	}
	require.NoError(t, w.Keep(run+1, nil, nil))
	if run == 2 {
		<-ctx.Done()
	}
	os.Exit(7)
}

func TestSupervisorAsksItsCaller(t *testing.T) {
	stopped := errors.New("stopped")
	run := func(restart bool) (states string, err error) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		s := Supervisor{
			Log:     slog.New(slog.DiscardHandler),
			Command: func() *exec.Cmd { return Self("STATE_WORKER=1", "-test.run=^TestStateWorkerProcess$") },
			Restart: func(code int) (bool, error) { return restart && code == 7, nil },
			Stop:    func(p *os.Process, _ <-chan struct{}) error { return errors.Join(stopped, p.Kill()) },
			Kept: func(state json.RawMessage) {
				states += string(state)
				if states == "123" {
					cancel()
				}
			},
		}
		_, err = s.Run(ctx)
		return states, err
	}
	states, err := run(false)
	require.NoError(t, err)
	require.Equal(t, "1", states)

	states, err = run(true)
	require.ErrorIs(t, err, stopped)
	require.Equal(t, "123", states)
}

func TestSupervisorEndsWhileNoWorkerCanStart(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s := Supervisor{
		Log:     slog.New(slog.DiscardHandler),
		Command: func() *exec.Cmd { return exec.Command("/nonexistent") },
		Stop:    func(*os.Process, <-chan struct{}) error { return nil },
		Restart: func(int) (bool, error) {
			require.NoError(t, ctx.Err())
			cancel()
			return true, nil
		},
		kept: &Checkpoint{},
	}
	_, err := s.Run(ctx)
	require.ErrorIs(t, err, os.ErrNotExist)
}
