package node

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConcurrentChangesOfTheIdentityAreAllKept(t *testing.T) {
	s := founder(t).stored
	var copied []byte
	s.changed = func(file []byte) { copied = file }
	results := make(chan error)
	for range 4 {
		go func() { results <- s.amend(func(id *Identity) { id.Writer++ }) }()
	}
	for range 4 {
		require.NoError(t, <-results)
	}
	stored, err := LoadIdentity(s.dir)
	require.NoError(t, err)
	require.EqualValues(t, 4, stored.Writer)
	last, err := parseIdentity(copied, "the copy")
	require.NoError(t, err)
	require.Equal(t, stored, last)
}
