package table

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func row(key, value string) Row { return Row{[]byte(key), []byte(value)} }

func TestABatchIsAtomicWithItsConditions(t *testing.T) {
	ctx, s := t.Context(), memstore.New(Machine{})
	tb := Open(s, "t")
	v, err := tb.Get(ctx, "p", []byte("a"))
	require.NoError(t, err)
	require.Nil(t, v)
	_, err = s.Lookup(ctx, store.NameTable, "t")
	require.True(t, store.Is(err, store.KindNotFound), "reading makes no table")

	first := Batch{If: []Row{{Key: []byte("a")}}, Put: []Row{row("a", "1"), row("b", "2")}}
	require.NoError(t, tb.Write(ctx, "p", first))
	first.Put = []Row{row("c", "3")}
	require.True(t, store.Is(tb.Write(ctx, "p", first), store.KindConflict))
	require.NoError(t, Open(s, "t").Write(ctx, "p", Batch{If: []Row{row("a", "1")}, Delete: [][]byte{[]byte("b")}}))
	p, err := tb.Scan(ctx, "p", Range{})
	require.NoError(t, err)
	require.Equal(t, Page{Rows: []Row{row("a", "1")}}, p)

	big := Batch{Put: []Row{{[]byte("a"), make([]byte, MaxBatch)}}}
	require.True(t, store.Is(tb.Write(ctx, "p", big), store.KindTooLarge))
}

func TestPagesPartitionsAndDrop(t *testing.T) {
	ctx, tb := t.Context(), Open(memstore.New(Machine{}), "t")
	var b Batch
	for i := range pageVisits + 5 {
		b.Put = append(b.Put, row(fmt.Sprintf("%05d", i), fmt.Sprintf("<%d>", i)))
	}
	require.NoError(t, tb.Write(ctx, "p", b))
	half := bytes.Repeat([]byte{'x'}, pageBytes/2)
	require.NoError(t, tb.Write(ctx, "pp", Batch{Put: []Row{{[]byte("a"), half}, {[]byte("b"), half}}}))

	scan := func(partition string, r Range) Page {
		p, err := tb.Scan(ctx, partition, r)
		require.NoError(t, err)
		return p
	}
	require.Equal(t, Page{Rows: b.Put[3:5], Next: []byte("00005")}, scan("p", Range{From: []byte("00003"), Limit: 2}))
	require.Equal(t, Page{Next: []byte("10000")}, scan("p", Range{Contains: [][]byte{[]byte("<10002>")}}))
	require.Equal(t, Page{Rows: b.Put[10002:10003]}, scan("p", Range{From: []byte("10000"), Contains: [][]byte{[]byte("<10002>")}}))
	require.Equal(t, []byte("b"), scan("pp", Range{}).Next)

	all, err := tb.Partitions(ctx)
	require.NoError(t, err)
	require.Equal(t, []string{"p", "pp"}, all)
	require.NoError(t, tb.Drop(ctx, "p", []byte("00001"), PrefixEnd([]byte("1"))))
	require.Equal(t, Page{Rows: b.Put[:1]}, scan("p", Range{}))
}

func TestTheFormatOfCommandsStays(t *testing.T) {
	b := Batch{If: []Row{row("a", "1")}, Put: []Row{row("b", "2")}, Delete: [][]byte{[]byte("c")}}
	require.Equal(t, "\x01\x01p\x01\x01a\x011\x01\x01b\x012\x01\x01c", string(b.encode("p")))
	_, err := Machine{}.Inspect([]byte{2})
	require.True(t, store.Is(err, store.KindUnknownFormat))
}

func FuzzMachine(f *testing.F) {
	f.Add(Batch{Put: []Row{row("b", "2")}}.encode("p"))
	f.Add([]byte{format, queryRows, 1, 'p', 0, 0, 0, 0})
	f.Fuzz(func(t *testing.T, message []byte) {
		s, ns := memstore.New(Machine{}), store.MakeNS(store.KindTable, 1)
		_, _ = s.Do(t.Context(), ns, []byte("p"), message)
		_, _ = s.Ask(t.Context(), ns, []byte("p"), message)
	})
}
