package ec2

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// TestFailuresTellNothing: users do not learn where the cluster's nodes are.
func TestFailuresTellNothing(t *testing.T) {
	for kind, code := range map[store.ErrKind]string{
		store.KindUnavailable: "Unavailable", store.KindTimeout: "Unavailable", store.KindNoSpace: "InsufficientVolumeCapacity",
		store.KindCorrupt: "InternalError", store.KindInternal: "InternalError",
	} {
		e := errorMap.Translate(&store.Error{Op: "call", Kind: kind, Resource: "c1", Err: errors.New("dial 10.1.2.3:7400: refused")})
		require.Equal(t, code, e.Code)
		require.NotContains(t, e.Message, "10.1.2.3")
		require.NotContains(t, e.Message, "c1")
	}
}
