package acl

import (
	"encoding/hex"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

var owner, other = strings.Repeat("0a", idSize), strings.Repeat("0b", idSize)

func TestStoredForm(t *testing.T) {
	for stored, l := range map[string]List{
		"":                             Private(owner),
		"01":                           nil,
		"01" + "0101" + "0f00" + other: {{Grantee{Group: AllUsers}, Read}, {Grantee{ID: other}, FullControl}},
	} {
		require.Equal(t, stored, hex.EncodeToString(l.Encode(owner)))
		got, err := Decode(l.Encode(owner), owner)
		require.NoError(t, err)
		require.Equal(t, l, got)
	}
	for stored, kind := range map[string]store.ErrKind{
		"\x02": store.KindUnknownFormat, "\x01\x01": store.KindCorrupt, "\x01\x01\x00abc": store.KindCorrupt, "\x01\x01\x04": store.KindCorrupt,
	} {
		_, err := Decode([]byte(stored), owner)
		require.Equal(t, kind, store.KindOf(err), "%q", stored)
	}
}

// FuzzParse checks that what is accepted is answered with the same grants.
func FuzzParse(f *testing.F) {
	unnamed := func(string) string { return "" }
	f.Add(List{{Grantee{ID: other}, WriteACP}, {Grantee{Group: LogDelivery}, Write}}.Document(owner, unnamed).Bytes())
	f.Fuzz(func(t *testing.T, doc []byte) {
		l, err := Parse(doc, owner)
		if err != nil {
			return
		}
		again, err := Parse(l.Document(owner, unnamed).Bytes(), owner)
		require.NoError(t, err)
		require.Len(t, again, len(l))
		require.Equal(t, l.Public(), again.Public())
	})
}
