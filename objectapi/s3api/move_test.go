package s3api

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// S3-05: to the archive and back, with every kind of key. Only SSE-C is not compressed.
func TestAMovedObjectIsTheSame(t *testing.T) {
	text := bytes.Repeat([]byte("a line of a log\n"), 20_000)
	for _, m := range append([]sseMode{{name: "plain"}}, sseModes...) {
		e := newEnv(t, func(c *Config) { c.Plain = m.name == "plain" })
		b, err := e.gateway.buckets.Read(t.Context(), e.bucket("b-1"))
		require.NoError(t, err)
		e.succeeds(put, "/b-1/k", text, m.write...)
		before, _ := e.succeeds(get, "/b-1/k", nil, m.read...)
		v := e.located("b-1", "k").Version

		require.NoError(t, e.gateway.move(t.Context(), b, "k", v, machine.Transition{StorageClass: class.Glacier, Class: store.ClassArchive}))
		require.Equal(t, m.name != "customer", len(e.storedBytes("b-1", "k")) < 1000, m.name)
		require.NoError(t, e.gateway.move(t.Context(), b, "k", v, machine.Transition{StorageClass: class.StandardIA, Class: store.ClassWide}))
		require.GreaterOrEqual(t, len(e.storedBytes("b-1", "k")), len(text), m.name)

		after, got := e.succeeds(get, "/b-1/k", nil, m.read...)
		require.True(t, got == string(text), m.name)
		require.Equal(t, class.StandardIA, after.Get("X-Amz-Storage-Class"))
		for _, h := range []string{"ETag", "Last-Modified"} {
			require.Equal(t, before.Get(h), after.Get(h), m.name)
		}
	}
}
