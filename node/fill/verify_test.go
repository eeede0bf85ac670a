package fill

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestACompleteScanClearsTheEarlierWarning(t *testing.T) {
	f := &Filler{verifications: map[slotKey]*verification{}}
	p := &Progress{PG: 1, Gen: 1, Waits: "data cannot be read"}
	require.ErrorIs(t, f.verified(p), errUnverified)
	require.NotEmpty(t, p.Waits, "the warning holds until a scan says otherwise")

	f.verifications[slotKey{p.PG, p.Slot}].err = nil
	require.NoError(t, f.verified(p))
	require.Empty(t, p.Waits)
}
