package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/store"
)

func TestJoinTokensCanBeRevokedAndUsedUp(t *testing.T) {
	t.Parallel()
	c := startProcesses(t, "a1")
	ctx, a := t.Context(), c.nodes[0]
	join := func(name, token string) error { return Join(ctx, configOf(t, t.TempDir(), name, "a"), token) }
	must := func(token string, err error) string {
		require.NoError(t, err)
		return token
	}
	once := must(a.SingleUseToken(time.Hour))
	require.Equal(t, store.KindConflict, store.KindOf(join("a1", once)), "a name that is taken does not use it up")
	results := make(chan error)
	for _, name := range []string{"b1", "b2", "b3"} {
		go func() { results <- join(name, once) }()
	}
	admitted := 0
	for range 3 {
		if err := <-results; err == nil {
			admitted++
		} else {
			require.ErrorContains(t, err, "was for one node")
		}
	}
	require.Equal(t, 1, admitted)

	revoked, kept := must(a.Token(time.Hour)), must(a.Token(time.Hour))
	for range 2 {
		require.NoError(t, a.RevokeToken(ctx, revoked))
	}
	require.ErrorContains(t, join("c1", revoked), "was revoked")
	require.True(t, c.audit.has("JoinNode"))
	require.NoError(t, join("c1", kept))
	require.NoError(t, a.RevokeAllTokens(ctx))
	require.ErrorContains(t, join("c2", kept), "was revoked")
	time.Sleep(2 * time.Millisecond)
	require.NoError(t, join("c2", must(a.Token(time.Hour))))
}

func TestTokenOfAnotherClusterIsNotRevoked(t *testing.T) {
	other := founder(t)
	token, err := pki.NewToken(other.clusterKey(), []byte(other.id.CACert), []string{"127.0.0.1:1"}, time.Now().Add(time.Hour))
	require.NoError(t, err)
	j := &joining{member: founder(t)}
	require.Equal(t, store.KindInvalid, store.KindOf(j.RevokeToken(t.Context(), token.String())))
}
