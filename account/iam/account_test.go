package iam

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Stored policies name accounts by number.
func TestAccountIDNeverChanges(t *testing.T) {
	const canonical = "79a59df900b949e55d96a1e698fbacedfd6e09d98eacf8f8d5218e7cd47ef2be"
	require.Equal(t, "438311332676", (&Identity{CanonicalID: canonical}).AccountID())
	require.Empty(t, ServiceCall{Principal: S3Service, SourceOwner: canonical}.Identity().AccountID())
}
