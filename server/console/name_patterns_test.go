package console

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

func TestPatternsLoseNoName(t *testing.T) {
	lists := rapid.SliceOfN(rapid.StringMatching(`[ab*?]{1,4}`), 0, 3)
	rapid.Check(t, func(t *rapid.T) {
		these := lists.Draw(t, "these")
		those := lists.Draw(t, "those")
		prefix := rapid.StringMatching(`[ab]{0,2}`).Draw(t, "prefix")
		for _, name := range []string{"a", "b", "aa", "ab", "ba", "bb", "aab", "aba", "bab", "abba", "babab"} {
			in := func(patterns []string) bool {
				return slices.ContainsFunc(patterns, func(p string) bool { return policy.Match(p, name) })
			}
			result := namesNotIn(these, those)
			if in(those) {
				result = namesInBoth(these, those)
			}
			require.True(t, in(result) || !in(these), name)
			whole := slices.ContainsFunc(these, func(p string) bool { return policy.Match(p, prefix+name) })
			require.Equal(t, whole, in(namesAfter(prefix, these)), name)
		}
	})
}
