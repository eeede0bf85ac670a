package manage

import (
	"encoding/json"
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/store"
)

// noNodes cannot look anything up, as a process without a quorum.
type noNodes struct{}

func (noNodes) First() (*node.Node, error) {
	return nil, store.Errorf(store.KindUnavailable, "query node", "none is ready")
}

func (n noNodes) FirstReady() (*node.Node, error) { return n.First() }

func TestReportsHideNamesOfUnknownOwners(t *testing.T) {
	names := &Names{Nodes: noNodes{}}
	signed := func(account string) *caller.Caller {
		c := caller.Signed(&http.Request{}, &iam.Identity{CanonicalID: account, DisplayName: account}, &iam.Origin{}, &audit.Call{})
		_ = c.Open(iam.ActionRead) // a tenant stays in its own account
		return c
	}
	for message, want := range map[string]string{
		`blob 7 (key "hr/\"bob\".txt" of bucket acme.hr) is lost`:  `blob 7 (key (hidden) of bucket (hidden)) is lost`,
		`inode 5 in filesystem home`:                               `inode 5 in filesystem (hidden)`,
		`bucket acme: no group has the keys from "k"`:              `bucket (hidden): no group has the keys from (hidden)`,
		`add space on the filesystem that holds "/d"`:              `add space on the filesystem that holds "/d"`,
		`x on a1 has made no progress for 1m0s: "arn:aws:s3:::hr"`: `x on a1 has made no progress for 1m0s`,
		`no node serves vol-00000000000010001`:                     `no node serves vol-hidden`,
	} {
		require.JSONEq(t, strconv.Quote(want), string(names.Report(signed("tenant"), message).(json.RawMessage)))
		require.JSONEq(t, strconv.Quote(message), string(names.Report(signed(iam.RootAccount), message).(json.RawMessage)))
	}
}
