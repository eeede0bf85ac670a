package history

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func read(v Value) Op         { return Op{Kind: Read, Value: v} }
func write(v Value) Op        { return Op{Kind: Write, Value: v} }
func swap(expect, v Value) Op { return Op{Kind: Swap, Expect: expect, Value: v} }
func refused(op Op) Op        { op.Refused = true; return op }
func failed(op Op) Op         { op.Error = "timeout"; return op }

// inTurn lets each operation end before the next begins, unless it has its end.
func inTurn(ops ...Op) []Op {
	for i := range ops {
		ops[i].Call = time.Duration(10 * i)
		ops[i].Return = max(ops[i].Return, ops[i].Call+1)
	}
	return ops
}

func TestIllegalHistories(t *testing.T) {
	for name, h := range map[string][]Op{
		"lost write":             {write(1), read(Absent)},
		"stale read":             {write(1), write(2), read(1)},
		"deleted and back":       {write(1), write(Absent), read(1)},
		"garbled":                {read(Garbled)},
		"read before write":      {read(1), failed(write(1))},
		"two creators":           {swap(Absent, 1), swap(Absent, 2)},
		"two winners":            {write(1), swap(1, 2), swap(1, 3)},
		"refused without reason": {write(1), refused(swap(1, 2))},
		"refused and done":       {write(1), refused(swap(Absent, 2)), read(2)},
		"failed, seen and gone":  {failed(write(1)), read(1), read(Absent)},
		"failed and done twice":  {failed(write(1)), read(1), write(2), read(1)},
		"value of another key":   {{Key: 1, Kind: Write, Value: 1}, read(1)},
	} {
		shortest, err := Check(inTurn(h...))
		require.Error(t, err, name)
		require.NotEmpty(t, shortest, name)
	}
}

func TestLegalHistories(t *testing.T) {
	for name, h := range map[string][]Op{
		"swaps":                 {swap(Absent, 1), refused(swap(Absent, 2)), swap(1, 3), read(3)},
		"slow write":            {{Kind: Write, Value: 1, Return: 99}, read(Absent), read(1)},
		"failed, never done":    {write(1), failed(write(2)), failed(swap(7, 3)), read(1)},
		"failed and done late":  {failed(write(1)), write(2), read(2), read(1)},
		"failed and in the way": {failed(write(1)), refused(swap(Absent, 2))},
		"failed and swapped":    {failed(write(1)), swap(1, 2), read(2)},
		"failed read":           {write(1), failed(read(Garbled))},
		"another workload":      {{Workload: "nbd", Kind: Write, Value: 1}, read(Absent)},
	} {
		_, err := Check(inTurn(h...))
		require.NoError(t, err, name)
	}
}

// A full cluster rejects many writes of one block in a row.
func TestManyFailedWritesAreDecided(t *testing.T) {
	h := []Op{write(1)}
	for v := range Value(100) {
		h = append(h, failed(write(2+v)))
	}
	_, err := Check(inTurn(append(h, read(1))...))
	require.NoError(t, err)
	_, err = Check(inTurn(append(h, read(Absent))...))
	require.ErrorContains(t, err, "not linearizable")
}

func TestShortestHistoryKeepsItsCause(t *testing.T) {
	h := inTurn(write(1), read(1), write(2), refused(swap(1, 5)), write(3), read(3), read(2), write(4), read(4))
	shortest, _ := Check(h)
	require.Equal(t, []Op{h[2], h[4], h[6]}, shortest)
}

func TestOnlyAcknowledgementsEndAStall(t *testing.T) {
	h := inTurn(write(1), write(Absent), failed(write(2)), Op{Workload: "other", Kind: Write, Value: 1}, write(3))
	require.EqualValues(t, 40, Stall(h, "", 0, 50))
	require.EqualValues(t, 59, Stall(h, "", 0, 100))
}

func TestSequentialHistories(t *testing.T) {
	_, err := CheckSequential(inTurn(read(Absent), write(1), failed(write(2)), read(1), read(2), write(3), failed(read(0)), read(3)))
	require.NoError(t, err)
	_, err = CheckSequential(inTurn(failed(write(1)), write(2), read(1)))
	require.ErrorContains(t, err, "acknowledged last")
	_, err = CheckSequential(inTurn(write(1), failed(write(2)), read(Absent)))
	require.ErrorContains(t, err, "not linearizable")
}

// Neither a clock that stands still nor a rejected write excuses a wrong read.
func TestLogIsStrict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for seen, outcome := range map[Value]error{Absent: nil, 1: ErrNoEffect} {
			l := NewLog()
			l.Record(write(1), func(*Op) error { return outcome })
			l.Record(read(seen), func(*Op) error { return nil })
			_, err := Check(l.Ops())
			require.Error(t, err, seen)
		}
	})
}
