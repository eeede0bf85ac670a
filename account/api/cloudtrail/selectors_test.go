package cloudtrail

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSelectorsWithUnknownMembersAreRejected(t *testing.T) {
	e := newEnv(t)
	for _, selectors := range []string{
		`"EventSelectors":[{"ReadWrite":"ReadOnly"}]`,
		`"AdvancedEventSelectors":[{"FieldSelectors":[{"Field":"eventCategory","Equals":["Management"],"NotContains":["x"]}]}]`,
	} {
		got, _ := e.try(e.root, "PutEventSelectors", `{"TrailName":"main",`+selectors+`}`)
		require.Equal(t, "SerializationException", got)
	}
}
