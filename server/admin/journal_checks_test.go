package admin

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/volume"
)

func TestUnfinishedJournalCheckDoesNotPass(t *testing.T) {
	lastBegan := make(chan struct{})
	got := checkEach([]string{"slow", "good", "locked", "lost"}, func(name string) error {
		switch name {
		case "slow":
			<-lastBegan
			return context.DeadlineExceeded
		case "locked":
			return kms.ErrDisabled
		case "lost":
			close(lastBegan)
			return volume.ErrBlobUnreadable
		}
		return nil
	})
	require.Equal(t, []string{"lost"}, got.blocked)
	require.Equal(t, map[string]error{"slow": context.DeadlineExceeded, "locked": kms.ErrDisabled}, got.unchecked)
}
