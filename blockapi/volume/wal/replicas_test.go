package wal

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store/memstore"
)

func TestReplicasAreThoseThatHaveTheRecords(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		require.Empty(t, l.Replicas())
		e.write(l, 1, 10)
		require.Len(t, l.Replicas(), 1)
		require.ElementsMatch(t, []uint32{1, 2, 3}, l.Replicas()[0])

		require.NotEmpty(t, l.OpenReplicas())
		for _, disks := range l.OpenReplicas() {
			require.ElementsMatch(t, []uint32{1, 2, 3}, disks)
		}

		e.journals.SetFaults(func(h uint32, _ string) memstore.JournalFault { return memstore.JournalFault{DropRequest: h == 3} })
		e.write(l, 2, 10)
		time.Sleep(time.Minute)
		require.ElementsMatch(t, []uint32{1, 2}, l.Replicas()[0])
	}, 1, 1, 1)
}

func TestIdleLogWidensAfterAnOutage(t *testing.T) {
	run(t, func(e *env) {
		e.journals.Kill(3)
		l, _ := e.open()
		e.write(l, 1, 10)
		require.Len(t, l.OpenReplicas()[0], 2)

		e.journals.Start(3)
		time.Sleep(3 * vacateEvery)
		require.NotEmpty(t, l.OpenReplicas())
		for _, disks := range l.OpenReplicas() {
			require.Len(t, disks, 3)
		}
	}, 1, 1, 1)
}

func TestIdleLogLeavesAnUnsuitableHolder(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		unsuitable := l.Holders()[0]
		e.journals.SetUnsuitable(unsuitable)
		time.Sleep(3 * vacateEvery)
		require.NotEmpty(t, l.OpenReplicas())
		for _, disks := range l.OpenReplicas() {
			require.Len(t, disks, 3)
			require.NotContains(t, disks, unsuitable)
		}
	}, 2, 1, 1)
}
