package fusefs

import (
	"bytes"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// After a signal, a thread that waits for a reply would look like one that has acted on it.
func TestKernelCallGetsNoSignals(t *testing.T) {
	k := newKernelCall()
	var blocked []byte
	k.run(func() { blocked = ofThread(k.thread.Load(), "SigBlk:") })
	mask, err := strconv.ParseUint(string(bytes.TrimSpace(blocked)), 16, 64)
	require.NoError(t, err)
	for _, s := range []unix.Signal{unix.SIGURG, unix.SIGPROF, unix.SIGTERM} {
		require.NotZero(t, mask&(1<<(s-1)), s)
	}
}

// The call may wait for a page of the request that awaits it.
func TestCallThatCannotBeObservedIsNotAwaitedForEver(t *testing.T) {
	k := newKernelCall()
	k.entered.Store(true)
	k.awaitEffect()
	require.True(t, k.effective())
	k.run(func() { require.EqualValues(t, stateRunnable, threadState(k.listed.Load())) })
}
