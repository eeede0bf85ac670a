package layers

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// floors assigns a floor to every top-level folder. A folder imports only from lower floors.
var floors = map[string]int{
	"test": 7, "bench": 7,
	"cmd":    6,
	"server": 5, "chaos": 5, "csi": 5, "loadgen": 5,
	"objectapi": 4, "blockapi": 4, "fileapi": 4,
	"account": 3, "node": 3, "remote": 3,
	"placement": 2, "internal": 2, "client": 2,
	"store": 1, "proto": 1,
}

// accountFloors does the same for the folders inside account.
var accountFloors = map[string]int{
	"api":    6,
	"keyops": 5,
	"caller": 4,
	"kms":    3,
	"audit":  2, "monitor": 2,
	"iam": 1, "table": 1,
}

// checkFloors returns why the package from may not import the package to, or "" if it may.
// Both paths are relative to the folder that the table describes.
func checkFloors(table map[string]int, from, to string) string {
	from, _, _ = strings.Cut(from, "/")
	to, _, _ = strings.Cut(to, "/")
	switch {
	case table[from] == 0:
		return from + " has no floor: add it to the table in test/layers and to docs/architecture.md"
	case from != to && table[to] >= table[from]:
		return to + " is not on a lower floor than " + from
	}
	return ""
}

func TestImportsPointToLowerFloors(t *testing.T) {
	for _, p := range list(t) {
		from := strings.TrimPrefix(p.ImportPath, module)
		// The package itself comes first, so that a folder without imports needs a floor too.
		for _, imp := range append([]string{p.ImportPath}, p.Imports...) {
			to, ours := strings.CutPrefix(imp, module)
			if !ours {
				continue
			}
			why := checkFloors(floors, from, to)
			innerFrom, fromAccount := strings.CutPrefix(from, "account/")
			innerTo, toAccount := strings.CutPrefix(to, "account/")
			if fromAccount && toAccount {
				why = checkFloors(accountFloors, innerFrom, innerTo)
			}
			if why != "" {
				t.Errorf("%s imports %s: %s", from, to, why)
			}
		}
	}
}

func TestFloorsRejectWrongImports(t *testing.T) {
	require.Empty(t, checkFloors(floors, "server/admin", "node/health"))
	require.Empty(t, checkFloors(floors, "node/meta", "node/blob"))
	require.Contains(t, checkFloors(floors, "node", "blockapi/machine"), "not on a lower floor", "upward")
	require.Contains(t, checkFloors(floors, "node", "account/audit"), "not on a lower floor", "sideways")
	require.Contains(t, checkFloors(floors, "tools", "store"), "has no floor")
}
