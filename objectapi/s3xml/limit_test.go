package s3xml

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestParserStopsAtTheLimitOfAList(t *testing.T) {
	type document struct {
		Few  []struct{ Key string } `max:"3"`
		Many []string
	}
	parse := func(element string, n int) error {
		_, err := ParseAs[document]([]byte("<D>"+strings.Repeat(element, n)+"</D>"), "D")
		return err
	}
	require.NoError(t, parse("<Few><Key/></Few>", 3))
	require.ErrorContains(t, parse("<Few><Key/></Few>", 4), "<D> can contain at most 3 <Few>")
	require.NoError(t, parse("<Many/>", maxRepeats))
	require.ErrorContains(t, parse("<Many/>", maxRepeats+1), "at most 10000 <Many>")
	for _, element := range []string{"<Few/>", "<Unknown/>"} {
		require.Less(t, testing.AllocsPerRun(1, func() { require.Error(t, parse(element, 50_000)) }), 200.0)
	}
}
