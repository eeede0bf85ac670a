package host

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnflushedBytesAreKnownUntilALaterFlush(t *testing.T) {
	var u unflushed
	u.changed(stripeBytes-1, 2)
	require.True(t, u.overlaps(0, 1))
	require.True(t, u.overlaps(stripeBytes, 1))
	require.False(t, u.overlaps(2*stripeBytes, stripeBytes))

	flush := u.begun.Add(1)
	u.changed(5*stripeBytes, 1) // during the flush
	raise(&u.done, flush)
	require.False(t, u.overlaps(0, 5*stripeBytes))
	require.True(t, u.overlaps(0, 1<<40))
}
