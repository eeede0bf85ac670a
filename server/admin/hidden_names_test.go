package admin

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/store"
)

func TestReportsHideNamesOfUnknownOwners(t *testing.T) {
	nodes := func() []*node.Node { return nil }
	c := &check{resources: resources{nodes: nodes}, ctx: t.Context(), who: &iam.Identity{CanonicalID: "own"}, report: true}
	for message, want := range map[string]string{
		`blob 7 (key "hr/\"bob\".txt" of bucket acme.hr) is lost`: `blob 7 (key (hidden) of bucket (hidden)) is lost`,
		`inode 5 in filesystem home`:                              `inode 5 in filesystem (hidden)`,
		`bucket acme: no group has the keys from "k"`:             `bucket (hidden): no group has the keys from (hidden)`,
		`add space on the filesystem that holds "/d"`:             `add space on the filesystem that holds "/d"`,
	} {
		w := httptest.NewRecorder()
		writeJSON(&recording{ResponseWriter: w, check: c}, http.StatusOK, message)
		require.JSONEq(t, strconv.Quote(want), w.Body.String())
	}
}

func TestRewrapFailureNamesNothingToAWildcard(t *testing.T) {
	failure := errors.Join(store.Errorf(store.KindUnavailable, "unwrap", "bucket acme-hr"))
	require.ErrorContains(t, new(check).hideRewrapFailure(failure), "acme-hr")
	hidden := (&check{blind: true}).hideRewrapFailure(failure)
	require.NotContains(t, hidden.Error(), "acme-hr")
	require.Equal(t, store.KindUnavailable, store.KindOf(hidden))
}
