package ranges

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
)

func has(version uint64, start, end string, state pb.MetaSpan_State) []*pb.MetaLayout {
	return []*pb.MetaLayout{{Version: version, Spans: []*pb.MetaSpan{{Start: []byte(start), End: []byte(end), State: state}}}}
}

func TestRebuildGivesEachKeyToItsNewestRows(t *testing.T) {
	const serving, frozen, receiving, received = pb.MetaSpan_SERVING, pb.MetaSpan_FROZEN, pb.MetaSpan_RECEIVING, pb.MetaSpan_RECEIVED
	for name, c := range map[string]struct {
		first, second []*pb.MetaLayout
		want          string
	}{
		"the source has forgotten the move": {has(1, "", "", serving), has(5, "m", "", serving), "[..m@1 m..@2]"},
		"the copy was never served":         {has(4, "", "", frozen), has(4, "", "", received), "[..@1]"},
		"only the copy is left":             {has(5, "", "m", serving), has(4, "m", "", received), "[..m@1 m..@2]"},
		"only half a copy is left":          {has(5, "", "m", serving), has(4, "m", "", receiving), ""},
	} {
		rows, err := rebuild(&pb.RangeDirectory{Version: 3}, map[uint32][]*pb.MetaLayout{1: c.first, 2: c.second})
		if c.want == "" {
			require.ErrorContains(t, err, `no group has the metadata of the keys from "m"`, name)
			continue
		}
		require.NoError(t, err, name)
		var got []string
		for _, r := range rows {
			require.Greater(t, r.Gen, max(c.first[0].Version, c.second[0].Version), name)
			got = append(got, fmt.Sprintf("%s..%s@%d", r.Start, r.End, r.Group))
		}
		require.Equal(t, c.want, fmt.Sprint(got), name)
	}
}
