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
	first := []string{"/d/old"}
	for name, c := range map[string]struct {
		kind               string
		before, between    func(*shell)
		skipped, uncertain []string
	}{
		"no evidence":                  {whole, nothing, nothing, nil, nil},
		"a pause":                      {whole, nothing, paused, nil, first},
		"a known remover":              {whole, nothing, func(s *shell) { s.as(1).listing() }, nil, nil},
		"hidden, rm -r":                {whole, listing, nothing, nil, nil},
		"hidden, rm and rm -r":         {whole, hidden, listing, first, nil},
		"hidden, without a listing":    {whole, hidden, nothing, nil, nil},
		"hidden, rm -r beside an ls":   {whole, listing, listing, nil, first},
		"hidden, a pause and rm -r":    {whole, listing, func(s *shell) { paused(s); listing(s) }, first, nil},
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
			require.Equal(t, name != "a known remover", r.Guessed)
			require.Subset(t, pathsOf(r.Names), append(c.uncertain, "/d/a"))
		})
	}
}

func TestRemovalWithinAMillisecondIsCertain(t *testing.T) {
	top := &Removed{Removal: machine.Removal{Removed: 1000, Dir: 1, Name: "d"}}
	top.Attr = machine.Attr{Ino: 2, Type: machine.TypeDir}
	file := &Removed{Removal: machine.Removal{Removed: 1000, Dir: 2, Name: "a"}}
	r := removalOf(top, []*Removed{top, file})
	require.Len(t, r.undone, 2)
	require.Empty(t, r.uncertain)
}

func TestBystandersListingsDoNotCutARemoval(t *testing.T) {
	s := newShell(t, whole)
	s.make("/d/", "/d/old", "/d/sub/", "/d/sub/a", "/d/sub/b")
	s.as(machine.HiddenProcess).listing().remove("/d/old")
	s.wait(200 * time.Millisecond)
	s.make("/d/new") // so the removal had not begun
	s.listing().remove("/d/sub/a", "/d/sub/b")
	s.listing().remove("/d/sub/")
	s.listing().remove("/d/new", "/d/")
	r := s.restore(RestoreOptions{Path: "/d"})
	require.Equal(t, []string{"/d/sub/a", "/d/sub/b", "/d/sub"}, pathsOf(r.Uncertain))
	require.Equal(t, []string{"/d/old"}, pathsOf(r.Skipped))
}
