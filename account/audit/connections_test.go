package audit

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConfineHidesConnectionsToOtherAccounts(t *testing.T) {
	for _, name := range connectionEvents {
		for owner, shown := range map[string]bool{"111": true, "222": false} {
			r := Record{Name: name, Recipient: "111", Resources: []Resource{{Account: owner, ARN: "arn"}}}
			require.Equal(t, shown, r.Confine(), name)
			require.Equal(t, shown, r.Resources[0].ARN != "", name)
		}
	}
}
