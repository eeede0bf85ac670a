package machine

import (
	"cmp"
	"crypto/md5"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

func (e *env) append(key, data string, cuts ...int) {
	rec, number, err := e.c.NextPart(ctx, e.ns, key)
	require.NoError(e.t, err)
	p := &PutPart{Body: e.body(key, []byte(data), cuts...), Number: number, Size: int64(len(data)), MD5: md5.Sum([]byte(data))}
	_, err = e.c.Append(ctx, e.ns, key, rec.Stamp(), p)
	require.NoError(e.t, err)
	p.Body = e.body(key, []byte(data), cuts...)
	_, err = e.c.Append(ctx, e.ns, key, rec.Stamp(), p)
	requireFails(e.t, err, store.KindPrecondition, ReasonChanged)
}

func (e *env) stampOf(key string) uint64 {
	rec, err := e.c.Head(ctx, e.ns, key)
	if err != nil {
		return 0
	}
	return rec.Stamp()
}

// vouching answers a query of a blob and a one-letter key as the scan for orphans is answered.
type vouching struct{ *Machine }

func (m vouching) Read(rd store.Reader, query []byte) ([]byte, error) {
	const n = len(store.BlobID{})
	if len(query) != n+1 {
		return m.Machine.Read(rd, query)
	}
	named, err := m.References(rd, query[n:], []store.BlobID{store.BlobID(query[:n])})
	var e encoder
	e.bool(err == nil && named[0])
	return e.b, err
}

// Whatever is renamed and appended, the keys that an object's blobs were written for vouch for
// them, and when all objects have gone no key vouches for any.
func TestRenameAndAppendAgainstAModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		owners := map[store.BlobID]string{}
		e, objects := newEnvOn(t, vouching{&Machine{minPart: 1, countPage: 2}}), map[string]string{}
		names := rapid.SampledFrom([]string{"a", "b", "c"})
		cuts := rapid.SampledFrom([][]int{nil, {3}, {1, 1, 1, 1, 1}})
		vouched := func(blob store.BlobID) bool {
			reply, err := e.s.Ask(ctx, e.ns, []byte(owners[blob]), append(blob[:], owners[blob]...))
			require.NoError(t, err)
			return reply[0] == 1
		}
		existing := func(t *rapid.T) string {
			key := names.Draw(t, "key")
			if objects[key] == "" {
				t.Skip()
			}
			return key
		}
		t.Repeat(map[string]func(*rapid.T){
			"count":   e.count,
			"reshape": e.reshape("b", "c"),
			"put": func(t *rapid.T) {
				key := names.Draw(t, "key")
				objects[key] = strings.Repeat(key, 7)
				e.put(key, objects[key], cuts.Draw(t, "cuts")...)
			},
			"append": func(t *rapid.T) {
				key := existing(t)
				objects[key] += "123456" + key
				e.append(key, "123456"+key, cuts.Draw(t, "cuts")...)
			},
			"rename": func(t *rapid.T) {
				from, to := existing(t), names.Draw(t, "to")
				if from == to {
					t.Skip()
				}
				_, err := e.c.Rename(ctx, e.ns, to, &Rename{From: from, Stamp: e.stampOf(from), Target: e.stampOf(to)})
				require.NoError(t, err)
				objects[to], objects[from] = objects[from], ""
			},
			"": func(t *rapid.T) {
				e.now = e.now.Add(time.Second)
				for key, want := range objects {
					o, got, _ := e.read(key, Whole)
					require.Equal(t, want, got)
					for i := 0; o != nil && i < len(o.Pieces); i++ {
						if p := o.Pieces[i]; p.Data == nil {
							owners[p.Ref.Blob] = cmp.Or(owners[p.Ref.Blob], key)
							require.True(t, vouched(p.Ref.Blob))
						}
					}
				}
			},
		})
		for key := range objects {
			_, err := e.c.Delete(ctx, e.ns, key, Removal{})
			require.NoError(t, err)
			require.NoError(t, e.c.Drain(ctx, e.ns, key))
		}
		require.NoError(t, e.c.Sweep(ctx, e.ns))
		for blob := range owners {
			require.False(t, vouched(blob))
		}
	})
}

func TestAppendsFillSeveralPages(t *testing.T) {
	e := newEnv(t, 1)
	e.put("k", "")
	for range indexPage + 2 {
		e.append("k", "ab")
	}
	_, got, err := e.read("k", Window{Off: 2*indexPage - 3, Len: -1})
	require.NoError(t, err)
	require.Equal(t, "bababab", got)
}
