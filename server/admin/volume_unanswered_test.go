package admin_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestSingleDevNodeReportsItsClients(t *testing.T) {
	t.Parallel()
	api := newWorld(t).api
	v := must(api.CreateVolume(t.Context(), client.CreateVolumeRequest{SizeGiB: 1}))(t)
	require.Empty(t, must(api.GetVolume(t.Context(), v.ID))(t).Unanswered)
}
