package admin

import (
	"context"
	"encoding/json"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
)

func TestVolumesOfUnknownOwnersAreHidden(t *testing.T) {
	id := catalog.VolumeID{}.String()
	for everyAccount, want := range map[bool]string{true: id, false: "vol-hidden"} {
		c := &check{who: &iam.Identity{CanonicalID: "own"}, AdminAccess: iam.AdminAccess{EveryAccount: everyAccount}}
		ctx := context.WithValue(t.Context(), recordingKey{}, &recording{check: c})
		report, err := new(Server).hideVolumes(httptest.NewRequestWithContext(ctx, "GET", "/v1/status", nil), []string{"no node serves " + id})
		require.NoError(t, err)
		text, err := json.Marshal(report)
		require.NoError(t, err)
		require.JSONEq(t, `["no node serves `+want+`"]`, string(text))
	}
}
