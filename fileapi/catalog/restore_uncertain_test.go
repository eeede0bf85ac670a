package catalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// Each case deletes /d/old, and then removes /d.
func TestRestoreListsWhatAnUnknownProcessDeleted(t *testing.T) {
	hidden := func(s *shell) { s.as(machine.HiddenProcess) }
	listing := func(s *shell) { s.as(machine.HiddenProcess).listing() }
	nothing := func(*shell) {}
	paused := func(s *shell) { s.wait(2 * time.Second) }
	first, both := []string{"/d/old"}, []string{"/d/old", "/d/a"}
	for name, c := range map[string]struct {
		kind               string
		before, between    func(*shell)
		skipped, uncertain []string
	}{
		"no evidence":                  {whole, nothing, nothing, nil, both},
		"a known remover":              {whole, nothing, func(s *shell) { s.as(1).listing() }, nil, nil},
		"hidden, rm -r":                {whole, listing, nothing, nil, nil},
		"hidden, rm and rm -r":         {whole, hidden, listing, first, nil},
		"hidden, without a listing":    {whole, hidden, nothing, nil, both},
		"hidden, ls, rm and a pause":   {whole, listing, paused, nil, first},
		"hidden, ls, rm and an hour":   {whole, listing, func(s *shell) { s.wait(time.Hour) }, first, nil},
		"before the upgrade":           {old, nothing, nothing, nil, nil},
		"before the upgrade, a pause ": {old, nothing, paused, nil, first},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShell(t, c.kind)
			s.make("/d/", "/d/old", "/d/a")
			c.before(s)
			s.remove("/d/old")
			c.between(s)
			s.remove("/d/a", "/d/")
			require.Empty(t, s.restore(RestoreOptions{Path: "/d/a", DryRun: true}).Uncertain)
			r := s.restore(RestoreOptions{Path: "/d"})
			require.Equal(t, c.skipped, pathsOf(r.Skipped))
			require.Equal(t, c.uncertain, pathsOf(r.Uncertain))
			require.Subset(t, pathsOf(r.Names), append(c.uncertain, "/d/a"))
		})
	}
}
