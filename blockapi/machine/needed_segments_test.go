package machine

import (
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestNeededSegmentsIncludePendingCommands(t *testing.T) {
	e := newEnv(t)
	b := e.create(1)
	epoch := e.volume(b).Epoch
	_, err := e.c.Register(ctx, e.ns, &Register{Branch: b, Epoch: epoch, Segments: [][]uint32{{1, 2}, {3, 4}, {5, 6}}})
	require.NoError(t, err)
	require.NoError(t, e.c.Seal(ctx, e.ns, &Seal{Branch: b, Epoch: epoch, Number: 1, End: 7}))
	require.NoError(t, e.c.Seal(ctx, e.ns, &Seal{Branch: b, Epoch: epoch, Number: 2, End: 7}))
	needed := func(pending ...[]byte) (segments []string) {
		e.inspect(func(v view) error {
			return New().NeededSegments(v.rd, pending, func(_ store.Log, number uint32, needs store.SegmentNeeds, direct bool) {
				end := "open"
				if needs.To != math.MaxUint64 {
					end = fmt.Sprint(needs.To - 1)
				}
				segments = append(segments, fmt.Sprintln(number, needs.Holders, end, direct))
			})
		})
		return segments
	}
	require.Equal(t, []string{"1 [1 2] 7 false\n", "3 [5 6] open false\n"}, needed(), "the second is empty")

	pending := [][]byte{
		message(opRegister, &Register{Branch: b, Epoch: epoch, Segments: [][]uint32{{7, 8}}}),
		message(opSeal, &Seal{Branch: b, Epoch: epoch, Number: 3, End: 9}),
		message(opDirect, &Direct{Branch: b, Epoch: epoch}),
	}
	for _, cmd := range pending {
		require.True(t, New().ChangesSegments(cmd))
	}
	require.Equal(t, []string{"1 [1 2] 7 true\n", "3 [5 6] 9 true\n", "3 [5 6] open true\n", "4 [7 8] open true\n"}, needed(pending...))
}
