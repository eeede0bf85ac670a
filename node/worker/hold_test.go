package worker

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/retry"
)

// The worker has neither a map nor disks, so a pass that went on would panic.
func TestHeldScanLooksAtNoDisk(t *testing.T) {
	w := &Worker{passes: retry.TrackEach(nil, "garbage-collection"), cfg: Config{HoldScans: func() error { return errors.New("a disk is missing") }}}
	require.False(t, w.diskPass(t.Context()))
}
