package notify

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/tiering"
)

var update = flag.Bool("update", false, "rewrite the golden file")

// TestMessages holds both forms of every event to testdata/messages.txt.
func TestMessages(t *testing.T) {
	b := &bucket.Bucket{Name: "photos", ID: 7, Owner: "owner"}
	state := tiering.State{Tier: tiering.Archive, Restore: tiering.Restore{Expires: 1_767_312_000_000}}
	var out strings.Builder
	for _, kind := range append([]machine.ChangeKind{machine.Created}, slices.Sorted(maps.Keys(names))...) {
		c := machine.Change{
			Key: "a b/ä+c.jpg", Seq: 0xABC, Kind: kind, At: 1_767_225_600_120, Version: machine.VersionID{1}, Versioned: kind != machine.Created,
			ETag: "d41d8cd98f00b204e9800998ecf8427e", StorageClass: "GLACIER", Tiering: state.Encode(),
		}
		if kind < machine.Expired || kind == machine.RestoreBegun {
			c.Cause = machine.Cause{Operation: "PutObject", Requester: "requester", Address: "192.0.2.1", Request: "0123456789ABCDEF"}
		}
		name := nameOf(&c)
		require.Contains(t, kinds, name)
		if strings.HasPrefix(name, "Replication:") {
			c.Details = []machine.Pair{{Name: "replicationRuleId", Value: "r"}}
		}
		for _, rule := range []string{"rule", ""} {
			if rule == "" && kinds[name].detailType == "" {
				continue
			}
			m, err := messageOf(b, "us-east-1", &machine.Notice{Change: c, Rule: rule})
			require.NoError(t, err)
			fmt.Fprintf(&out, "%s by %s\n%s\n\n", name, cmp.Or(rule, "EventBridge"), m.Body)
		}
	}
	if *update {
		require.NoError(t, os.WriteFile("testdata/messages.txt", []byte(out.String()), 0o644))
	}
	want, err := os.ReadFile("testdata/messages.txt")
	require.NoError(t, err)
	require.Equal(t, string(want), out.String())
}
