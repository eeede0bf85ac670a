package health

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWarnsWhenOnlyTheReserveIsLeft(t *testing.T) {
	v := &view{Status: &Status{}}
	v.Space.Usable = 1 << 30
	require.Empty(t, findSpace(v))
	v.Space.Usable = 84 << 10
	found := findSpace(v)
	require.Len(t, found, 1)
	require.Equal(t, "disk-nearly-full", found[0].Name)
}
