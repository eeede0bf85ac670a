package backend

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// A mount that works alone gets write delegations, and listings omit the attributes of those inodes.
func TestWalkBesideAnotherMount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := newFilesystem(t)
		writer := newMount(t, cfg)
		dir, err := writer.Make(t.Context(), &machine.Make{Dir: machine.Root, Name: "d", Type: machine.TypeDir, Mode: 0o755})
		require.NoError(t, err)
		want := map[string]machine.Ino{"": machine.Root, "d": dir.Ino}
		for i := range 8 {
			name := fmt.Sprint(i)
			made, err := writer.Make(t.Context(), &machine.Make{Dir: dir.Ino, Name: name, Type: machine.TypeFile, Mode: 0o644})
			require.NoError(t, err)
			want["d/"+name] = made.Ino
			time.Sleep(300 * time.Millisecond)
		}

		m := newMount(t, cfg)
		root, err := m.Find(t.Context(), "")
		require.NoError(t, err)
		got := map[string]machine.Ino{}
		require.NoError(t, m.Walk(t.Context(), root, func(n Name) error {
			require.NotNil(t, n.Attr, n.Path)
			got[n.Path] = n.Ino
			return nil
		}))
		require.Equal(t, want, got)
	})
}
