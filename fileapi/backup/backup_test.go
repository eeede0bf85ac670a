package backup

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

func TestRoundTrip(t *testing.T) {
	for _, key := range []*offsite.Key{nil, secret} {
		s, f := newSite(t, key), newFiles(t, key != nil).large(parallel+2)
		for i := range pageSize + 1 {
			f.write(f.make(machine.Root, fmt.Sprint(i), machine.TypeFile), 0, i)
		}
		want := f.odd().snapshot().tree("/")
		used := must(f.rows.Space(ctx, machine.Root)).Used
		f.write(f.made[1], 7, 100)
		must(f.Remove(ctx, &machine.Remove{Dir: machine.Root, Name: "1"}))

		b := must(s.export(f))
		require.Equal(t, used.Bytes, b.Bytes)
		require.Equal(t, parallel+2, b.Segments)
		require.Equal(t, want, s.restored().tree("/"))
		for name, object := range s.objects() {
			_, err := (*offsite.Key)(nil).Unpack(nil, object, "")
			require.Equal(t, key == nil, err == nil, "%s can be read without a key", name)
		}
	}
}

// TestFullInode has a user use the room for extended attributes to the last byte.
func TestFullInode(t *testing.T) {
	s, f := newSite(t, nil), newFiles(t, false)
	set := func(name string, value []byte) error {
		_, err := f.SetXattr(ctx, &machine.SetXattr{Ino: machine.Root, Name: name, Value: value})
		return err
	}
	require.NoError(t, set("user.z", nil))
	for i := range machine.MaxXattrs / machine.MaxXattr {
		for value := make([]byte, machine.MaxXattr); set(fmt.Sprint("user.", i), value) != nil; {
			value = value[1:]
		}
	}
	require.NoError(t, set("system.posix_acl_access", acl))
	must(s.export(f.snapshot()))
	require.Equal(t, f.tree("/"), s.restored().tree("/"))
}

// TestGolden imports the objects that the first version has written.
func TestGolden(t *testing.T) {
	var all map[string][]byte
	require.NoError(t, json.Unmarshal(must(os.ReadFile("../../proto/testdata/file/backup-v1.json")), &all))
	for _, key := range []*offsite.Key{nil, secret} {
		s := newSite(t, key)
		for name, object := range all {
			require.NoError(t, s.bucket.Put(ctx, name, object))
		}
		require.Equal(t, newFiles(t, false).odd().tree("/"), s.restored().tree("/"))
	}
}

func TestInterruptedExport(t *testing.T) {
	s, f := newSite(t, nil), newFiles(t, false).large(2).snapshot()
	good := must(s.export(f))
	before := s.objects()
	for n := range len(before) {
		s.fail(http.MethodPut, n+1)
		_, err := s.export(f)
		require.Error(t, err)
		require.Equal(t, good, must(s.Find(ctx, "")))
	}
	all := must(s.List(ctx))
	require.Len(t, all, len(before), "all attempts but the first have left something")
	for _, b := range all[1:] {
		_, err := s.Find(ctx, b.ID)
		require.ErrorContains(t, err, "it is incomplete")
		require.NoError(t, s.Delete(ctx, b.ID))
	}
	require.Len(t, s.objects(), len(before))
}

func TestInterruptedDeletion(t *testing.T) {
	s, f := newSite(t, nil), newFiles(t, false).snapshot()
	for _, stays := range []string{begun, complete, segmentName("", 0)} {
		b := must(s.export(f))
		s.allow = func(r *http.Request) bool {
			return r.Method != http.MethodDelete || !strings.HasSuffix(r.URL.Path, stays)
		}
		require.Error(t, s.Delete(ctx, b.ID))
		if stays == begun {
			require.NoError(t, s.Verify(ctx, must(s.Find(ctx, "")), &Progress{}))
		} else {
			require.Equal(t, Incomplete, must(s.List(ctx))[0].State)
		}
		s.allow = nil
		require.NoError(t, s.Delete(ctx, b.ID))
		require.Empty(t, s.objects())
	}
}

func TestDeletionBesideAnExport(t *testing.T) {
	s := newSite(t, nil)
	s.allow = func(r *http.Request) bool {
		if r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, complete) {
			require.NoError(t, s.Delete(ctx, must(s.ids(ctx))[0]))
		}
		return true
	}
	_, err := s.export(newFiles(t, false).snapshot())
	require.ErrorContains(t, err, "deleted during the export")
	require.Equal(t, Incomplete, must(s.List(ctx))[0].State)
}

func TestDamageIsNamed(t *testing.T) {
	for _, key := range []*offsite.Key{nil, secret} {
		s, f := newSite(t, key), newFiles(t, false).large(2).snapshot()
		older, b := must(s.export(f)), must(s.export(f))
		all, name := s.objects(), s.root+segmentName(b.ID, 1)
		flipped := bytes.Clone(all[name])
		flipped[len(flipped)/2] ^= 1
		for how, bad := range map[string][]byte{
			"missing": nil, "empty": {}, "flipped": flipped, "cut": all[name][:500],
			"moved": all[s.root+segmentName(b.ID, 0)], "another's": all[s.root+segmentName(older.ID, 1)],
		} {
			if require.NoError(t, s.bucket.Delete(ctx, name)); bad != nil {
				require.NoError(t, s.bucket.Put(ctx, name, bad))
			}
			to := newFiles(t, false)
			for _, err := range []error{s.Verify(ctx, b, &Progress{}), s.Import(ctx, b, to.FS, &Progress{})} {
				require.True(t, store.Is(err, store.KindCorrupt), "%s: %v", how, err)
				require.ErrorContains(t, err, name)
			}
			must(resolve(ctx, to.FS, machine.Root, markerPrefix+b.ID))
			require.EqualValues(t, 0o700, must(to.Attr(ctx, machine.Root)).Mode)
		}
		require.NoError(t, s.bucket.Put(ctx, s.root+b.ID+complete, all[s.root+older.ID+complete]))
		_, err := s.Find(ctx, "")
		require.ErrorContains(t, err, "it is damaged", "the older one is not restored in its place")
	}
}

// TestForgedBackups imports what has good checksums and is no tree.
func TestForgedBackups(t *testing.T) {
	begin := func(name string, t machine.Type) record {
		return record{kind: kindBegin, name: name, attr: machine.Attr{Type: t, Target: "/"}}
	}
	s, root, file, end := newSite(t, nil), begin("", machine.TypeDir), begin("f", machine.TypeFile), record{kind: kindEnd}
	for how, records := range map[string][]record{
		"nothing":         {},
		"no root":         {file, end},
		"no end":          {root, file},
		"behind the end":  {root, end, end},
		"unknown kind":    {root, {kind: 9}, end},
		"upwards":         {root, begin("..", machine.TypeDir), end, end},
		"a path":          {root, begin("a/b", machine.TypeFile), end, end},
		"twice":           {root, file, end, file, end, end},
		"through a link":  {root, begin("l", machine.TypeSymlink), file, end, end, end},
		"link to nothing": {root, {kind: kindLink, name: "l", attr: machine.Attr{Ino: machine.Root}}, end},
		"data of no file": {root, {kind: kindData, data: []byte{1}}, end},
		"too far":         {root, file, {kind: kindData, off: 1 << 62, data: []byte{1}}, end, end},
	} {
		c := wire.NewWriter(segmentFormat)
		for _, r := range records {
			r.wire(c)
		}
		require.NoError(t, s.put(ctx, segmentName("x", 0), c.B))
		require.Error(t, s.Import(ctx, &Backup{ID: "x", Segments: 1}, newFiles(t, false).FS, &Progress{}), how)
	}
}

func TestImportWantsAnEmptyFilesystem(t *testing.T) {
	s, f := newSite(t, nil), newFiles(t, false).large(1).snapshot()
	require.Equal(t, store.KindNotEmpty, store.KindOf(s.Import(ctx, must(s.export(f)), f.FS, &Progress{})))
	require.Len(t, f.tree("/"), 2)
}
