package signedurl

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAPolicyHasEachConditionOnce(t *testing.T) {
	const until = `"DateLessThan":{"AWS:EpochTime":1}`
	_, err := parsePolicy([]byte(`{"Statement":[{"Condition":{` + until + `}}]}`))
	require.NoError(t, err)
	_, err = parsePolicy([]byte(`{"Statement":[{"Condition":{` + until + `,"DateLessThan":{"AWS:EpochTime":9}}}]}`))
	require.Error(t, err)
}
