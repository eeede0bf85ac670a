package workload

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWrongPagesAreFound(t *testing.T) {
	landmarks := []string{"b", "d", "f"}
	require.NoError(t, CheckPage(landmarks, "b", []string{"c", "d", "e"}, true))
	require.ErrorContains(t, CheckPage(landmarks, "b", []string{"c", "d", "e"}, false), `misses "f"`)
	require.ErrorContains(t, CheckPage(landmarks, "b", []string{"c", "e"}, true), `misses "d"`)
	require.ErrorContains(t, CheckPage(landmarks, "b", []string{"b", "d"}, true), `has "b" after "b"`)
	require.ErrorContains(t, CheckPage(landmarks, "b", []string{"d", "c"}, true), `has "c" after "d"`)
	require.ErrorContains(t, CheckPage(landmarks, "b", nil, true), "is empty")
}
