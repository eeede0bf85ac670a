package s3api

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestARangeFetchesOnlyItsChunks(t *testing.T) {
	var fetched atomic.Int64
	e := newEnv(t, func(c *Config) {
		c.Store = &memstore.Faulty{Store: c.Store, BeforeGet: func(_ context.Context, _ store.Ref, _, n int) error {
			fetched.Add(int64(n))
			return nil
		}}
	})
	e.put(e.bucket("b-1"), "k", pattern(1<<20))
	_, text := e.succeeds(get, "/b-1/k", nil, "Range", "bytes=196600-196699")
	require.Equal(t, string(pattern(196700)[196600:]), text)
	require.EqualValues(t, frame.SealedLen(2*frame.Chunk), fetched.Load())
}

// forge makes an object of stored runs, as one could who may write rows and blobs but has no key.
func (e *env) forge(bucket, key string, envelope []byte, pieces []machine.Piece, change func([]byte)) {
	ctx, ns := e.t.Context(), e.ns(bucket)
	p := &machine.Put{Meta: machine.Meta{Encryption: envelope}}
	for _, piece := range pieces {
		b, err := e.mem.Get(ctx, piece.Ref, 0, piece.Stored())
		require.NoError(e.t, err)
		stored := gather(nil, b.Parts())
		if change != nil {
			change(stored)
		}
		placed, err := e.mem.Put(ctx, store.Owner{NS: ns, Key: []byte(key)}, 0, stored)
		require.NoError(e.t, err)
		p.Placed, p.Frames, p.Size = append(p.Placed, placed), append(p.Frames, piece.Frame), p.Size+int64(piece.Len)
	}
	_, err := e.gateway.objects.Put(ctx, ns, key, p)
	require.NoError(e.t, err)
}

func TestForgedObjectsAreNotServed(t *testing.T) {
	e := newEnv(t)
	e.bucket("b-1")
	e.bucket("b-2")
	body := pattern(frame.Max + 70_000)
	e.put("b-1", "k", pattern(70_000))
	earlier := e.located("b-1", "k")
	defer e.mem.Reading()()
	e.put("b-1", "k", body)
	o := e.located("b-1", "k")
	reversed := slices.Clone(o.Pieces)
	slices.Reverse(reversed)

	e.forge("b-1", "k", o.Encryption, o.Pieces, nil)
	require.True(t, bytes.Equal(body, e.get("b-1", "k")), "blobs may be copied as they are")

	for name, c := range map[string]struct {
		bucket, key string
		pieces      []machine.Piece
		envelope    []byte
		change      func([]byte)
	}{
		"a changed bit":       {"b-1", "k", o.Pieces, o.Encryption, func(b []byte) { b[len(b)-20] ^= 1 }},
		"blobs in turn":       {"b-1", "k", reversed, o.Encryption, nil},
		"without its end":     {"b-1", "k", o.Pieces[:len(o.Pieces)-1], o.Encryption, nil},
		"an earlier version":  {"b-1", "k", earlier.Pieces, o.Encryption, nil},
		"under another name":  {"b-1", "other", earlier.Pieces, earlier.Encryption, nil},
		"in a foreign bucket": {"b-2", "k", earlier.Pieces, earlier.Encryption, nil},
	} {
		e.forge(c.bucket, c.key, c.envelope, c.pieces, c.change)
		req := e.rawRequest(get, "/"+c.bucket+"/"+c.key, nil)
		e.sign(req, e.key, "UNSIGNED-PAYLOAD", e.gateway.now())
		resp, err := e.server.Client().Do(req)
		require.NoError(t, err)
		got, err := io.ReadAll(resp.Body)
		require.NoError(t, resp.Body.Close())
		if resp.StatusCode != http.StatusInternalServerError {
			require.ErrorIs(t, err, io.ErrUnexpectedEOF, name)
			require.True(t, bytes.HasPrefix(body, got), name)
		}
	}
}

// EN-8: a transition keeps the encryption, whether or not it can open the data.
func TestBlobsAreCompressedOnTheirWayToAnArchive(t *testing.T) {
	text := bytes.Repeat([]byte("a line of a log\n"), 20_000)
	for _, m := range append([]sseMode{{name: "plain"}}, sseModes...) {
		e := newEnv(t, func(c *Config) { c.Plain = m.name == "plain" })
		b, err := e.gateway.buckets.Read(t.Context(), e.bucket("b-1"))
		require.NoError(t, err)
		e.succeeds(put, "/b-1/cold", text, append([]string{"x-amz-storage-class", "GLACIER"}, m.write...)...)
		require.Less(t, len(e.storedBytes("b-1", "cold")), 1000, m.name)

		e.succeeds(put, "/b-1/k", text, m.write...)
		for _, compress := range []bool{true, false} {
			o := e.located("b-1", "k")
			placed, f, err := e.gateway.moveBlob(t.Context(), b, "k", &o.Record, o.Pieces[0], store.ClassStandard, compress)
			require.NoError(t, err)
			require.Equal(t, compress && m.name != "customer", placed.Len < 1000, m.name)
			e.forge("b-1", "k", o.Encryption, []machine.Piece{{Ref: placed.Ref, Frame: f, Len: len(text)}}, nil)
			_, got := e.succeeds(get, "/b-1/k", nil, append([]string{"Range", "bytes=100001-"}, m.read...)...)
			require.True(t, got == string(text[100001:]), m.name)
		}
	}
}
