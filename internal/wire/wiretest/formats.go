// Package wiretest holds the stored formats of a machine to what they were: it compares
// them with a golden file, and checks that nothing is taken for whole that is not.
package wiretest

import (
	"bytes"
	"encoding/hex"
	"flag"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// Format is one stored format.
type Format struct {
	Name  string
	Bytes []byte                       // of a value with every field set
	Again func([]byte) ([]byte, error) // decodes, and encodes again
}

// Row is the format of a row like v, which points to one.
func Row[V any](name string, v V, encode func(V) []byte, decode func([]byte, V, store.ErrKind, string) error) Format {
	return Format{"row " + name, encode(v), func(b []byte) ([]byte, error) {
		again := reflect.New(reflect.TypeOf(v).Elem()).Interface().(V)
		if err := decode(b, again, store.KindCorrupt, name); err != nil {
			return nil, err
		}
		return encode(again), nil
	}}
}

// Messages are the formats of those samples that are in a table. Begin reads up to a
// number, as the machine does, and encode writes a command or query behind its number.
func Messages[N ~uint8, X, V any](table *wire.Table[N, X], samples map[N]V, begin func([]byte) (*wire.Coder, N), encode func(N, V) []byte) (out []Format) {
	for _, n := range slices.Sorted(maps.Keys(samples)) {
		if k, ok := table.Kinds[n]; ok {
			out = append(out, Format{table.Name + " " + k.Name, encode(n, samples[n]), func(b []byte) ([]byte, error) {
				_, x, err := table.Read(begin(b))
				if err != nil {
					return nil, err
				}
				return encode(n, any(x).(V)), nil
			}})
		}
	}
	return out
}

// Golden compares each format with the bytes in a file, which were stored by the version
// that introduced it, and reads those back. A line that changes means that old data
// cannot be read: add a format instead.
func Golden(t *testing.T, file string, all []Format) {
	var out strings.Builder
	for _, f := range all {
		fmt.Fprintf(&out, "%s: %x\n", f.Name, f.Bytes)
	}
	if *update {
		require.NoError(t, os.WriteFile(file, []byte(out.String()), 0o644))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(want), out.String())
	for _, f := range all {
		again, err := f.Again(f.Bytes)
		require.NoError(t, err, f.Name)
		require.Equal(t, hex.EncodeToString(f.Bytes), hex.EncodeToString(again), f.Name)
	}
}

// Refusals checks that what a newer version may write is refused as such, and that
// nothing cut short or too long is taken for whole.
func Refusals(t *testing.T, m store.Machine, newest uint8, all []Format) {
	for _, f := range all {
		b := bytes.Clone(f.Bytes)
		b[0] = newest + 1
		_, err := f.Again(b)
		require.Equal(t, store.KindUnknownFormat, store.KindOf(err), "%s: %v", f.Name, err)
		_, err = m.Apply(nil, 0, b)
		require.Equal(t, store.KindUnknownFormat, store.KindOf(err), "%s: %v", f.Name, err)
		for n := range f.Bytes {
			_, err := f.Again(f.Bytes[:n])
			require.Error(t, err, "%s cut to %d bytes", f.Name, n)
		}
		_, err = f.Again(append(bytes.Clone(f.Bytes), 0))
		require.Error(t, err, "%s with a byte more", f.Name)
	}
	for _, b := range [][]byte{nil, {1}} {
		_, err := m.Inspect(b)
		require.Equal(t, store.KindInvalid, store.KindOf(err), "%v", err)
		require.Equal(t, wire.ReasonMalformed, store.ReasonOf(err), "%v", err)
	}
	_, err := m.Inspect([]byte{1, 120})
	require.Equal(t, store.KindUnknownFormat, store.KindOf(err), "%v", err)
}
