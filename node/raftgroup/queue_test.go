package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestABusyQueueSendsOneEntryAtATime(t *testing.T) {
	var q queue
	q.init()
	add := func(commands int) (started int) {
		for range commands {
			start, err := q.add(&proposal{})
			require.NoError(t, err)
			if start {
				started++
			}
		}
		return started
	}
	require.Equal(t, 2, add(crowd))
	require.Len(t, q.take(), crowd)
	require.Zero(t, add(3))
	require.Empty(t, q.take(), "the second carrier ends")
	require.Zero(t, add(maxPack-4))
	require.Equal(t, 1, add(1), "a full entry does not wait")
	require.Len(t, q.take(), maxPack)
	require.Empty(t, q.take())

	add(1)
	require.Len(t, q.take(), 1)
	require.Equal(t, 1, add(1), "few commands do not wait for each other")
}

func TestABusyQueueGathersItsCallersAgain(t *testing.T) {
	var q queue
	q.init()
	add := func(commands int) {
		for range commands {
			_, err := q.add(&proposal{})
			require.NoError(t, err)
		}
	}
	add(crowd - 1)
	require.Len(t, q.take(), crowd-1)
	require.Empty(t, q.take())
	require.Nil(t, q.expect(crowd-1), "a small entry delays nobody")

	add(crowd)
	require.Len(t, q.take(), crowd)
	require.Empty(t, q.take())
	add(2)
	gathered := q.expect(crowd)
	add(crowd - 1)
	select {
	case <-gathered:
		t.Fatal("one caller is still missing")
	default:
	}
	add(1)
	<-gathered
	require.Len(t, q.take(), crowd+2)
}
