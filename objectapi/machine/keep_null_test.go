package machine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestKeepNull(t *testing.T) {
	for name, add := range map[string]func(*env) error{
		"put": func(e *env) error {
			_, err := e.c.Put(t.Context(), e.ns, "k", e.object("k", "new"))
			return err
		},
		"complete": func(e *env) error {
			id, parts := e.upload("k", "new")
			_, err := e.c.Complete(t.Context(), e.ns, "k", id, &Complete{Parts: parts})
			return err
		},
		"delete": func(e *env) error {
			_, err := e.c.Delete(t.Context(), e.ns, "k", Removal{})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, 1)
			bare := e.c
			under := func(gen uint64, v Versioning, except VersionID) {
				e.c = bare.Under(Rules{Gen: gen, Versioning: v}, Cause{KeepNull: &KeepNull{Except: except}})
			}
			null := e.put("k", "null").Version
			under(1, Suspended, NullVersion)
			requireFails(t, add(e), store.KindInvalid, ReasonState)
			under(2, Enabled, Current)
			require.NoError(t, add(e))
			require.NoError(t, bare.SetRules(t.Context(), e.ns, Rules{Gen: 3, Versioning: Suspended}))
			requireFails(t, add(e), store.KindInvalid, ReasonState) // although its gateway is behind
			_, data, err := e.read("k", Window{Len: -1, Of: NullVersion})
			require.NoError(t, err)
			require.Equal(t, "null", data)

			under(3, Suspended, null)
			require.NoError(t, add(e))
			under(3, Suspended, Current)
			require.NoError(t, add(e))
		})
	}
}

func TestKeepNullFormat(t *testing.T) {
	e := newEncoder()
	e.keepNull(&KeepNull{Except: VersionID{0: 7}})
	require.Equal(t, []byte{formatV1, 53, 7, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}, e.b)
}
