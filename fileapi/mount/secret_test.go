package mount

import (
	"bytes"
	"context"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/crypt"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var testKey = xgcm.New([xgcm.KeySize]byte{1})

// spy keeps what a store is given.
type spy struct {
	sync.Mutex
	blobs, commands [][]byte
}

func (s *spy) watch(f *memstore.Faulty) {
	f.BeforePut = func(_ context.Context, _ store.Owner, payload []byte) error { return s.see(&s.blobs, payload) }
	f.BeforeDo = func(_ context.Context, _, cmd []byte) error { return s.see(&s.commands, cmd) }
}

func (s *spy) see(all *[][]byte, b []byte) error {
	s.Lock()
	defer s.Unlock()
	*all = append(*all, bytes.Clone(b))
	return nil
}

func found(all [][]byte, phrase []byte) (n int) {
	for _, b := range all {
		if bytes.Contains(b, phrase) {
			n++
		}
	}
	return n
}

// Nothing that is written to a file leaves the mount as it is, whichever way it takes.
func TestStoredBytesAreSecret(t *testing.T) {
	for _, key := range []*xgcm.Key{testKey, nil} { // nil: the test finds what is there
		bubble(t, func(t *testing.T, e *env) {
			e.key = key
			s := &spy{}
			fs := e.mount(s.watch)
			phrase := []byte("the quick brown fox jumps over it")
			large := bytes.Repeat(phrase, 5<<20/len(phrase))
			want := map[string][]byte{"large": large, "small": phrase, "log": bytes.Repeat(phrase, 100), "packed": bytes.Repeat(phrase, 3000)}

			f := e.create(fs, "large", 0)
			e.write(f, 0, large)
			require.NoError(t, f.Sync(ctx))
			e.write(f, 3*int64(len(phrase)), phrase)
			e.done(f)
			f = e.create(fs, "small", 0)
			e.write(f, 0, phrase)
			e.done(f)
			f = e.create(fs, "log", 0)
			for range 100 { // what has too many extents is compacted
				e.write(f, -1, phrase)
				require.NoError(t, f.Sync(ctx))
			}
			e.done(f)
			f = e.create(fs, "packed", 0)
			for i := range 3000 { // apart from each other, so that they share a blob
				at := i * 7 % 3000
				e.write(f, int64(at*len(phrase)), phrase)
			}
			e.done(f)
			for name, b := range want {
				from, to := e.create(fs, name, 0), e.create(fs, "copy of "+name, unix.O_TRUNC)
				n, err := from.Copy(ctx, to, 10, 5, int64(len(b)-20))
				require.NoError(t, err)
				require.Equal(t, int64(len(b)-20), n)
				e.done(from)
				e.done(to)
			}
			for i := range 100 { // scattered, so that it is compacted
				f := e.create(fs, "copy of large", 0)
				e.write(f, int64(5+i*50*len(phrase)), large[10:][:len(phrase)])
				e.done(f)
			}

			other := e.mount(s.watch)
			for name, b := range want {
				require.True(t, bytes.Equal(b, e.content(other, name)), name)
				require.True(t, bytes.Equal(b[10:len(b)-10], e.content(other, "copy of "+name)[5:]), "copy of %s", name)
			}
			s.Lock()
			defer s.Unlock()
			require.Equal(t, key != nil, found(s.blobs, phrase[:8]) == 0)
			require.Equal(t, key != nil, found(s.commands, phrase[:8]) == 0)
		})
	}
}

// tamper changes a bit of all blobs that are read.
type tamper struct{ store.Store }

func (s tamper) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	b, err := s.Store.Get(ctx, ref, off, n)
	if err != nil {
		return nil, err
	}
	defer b.Release()
	bad := bytes.Join(b.Parts(), nil)
	bad[n/2] ^= 1
	return store.NewBytes([][]byte{bad}, nil), nil
}

func TestWhatDoesNotOpen(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		e.key = testKey
		fs := e.mount()
		for name, size := range map[string]int{"small": 100, "large": 1 << 20} {
			f := e.create(fs, name, 0)
			e.write(f, 0, noise(1, size))
			e.done(f)
		}
		fails := func(fs *FS, name string) {
			f := e.create(fs, name, 0)
			_, err := f.Read(ctx, make([]byte, 50), 10)
			requireFails(t, err, store.KindCorrupt, crypt.ReasonSealed)
			e.done(f)
		}
		fails(e.mount(func(f *memstore.Faulty) { f.Store = tamper{f.Store} }), "large")
		e.key = xgcm.New([xgcm.KeySize]byte{2})
		fs = e.mount()
		fails(fs, "small")
		fails(fs, "large")
		e.key = testKey
		require.Equal(t, noise(1, 100), e.content(e.mount(), "small"))
		a, err := fs.Attr(ctx, machine.Root)
		require.NoError(t, err)
		require.Equal(t, uint64(2), a.Size)
	})
}
