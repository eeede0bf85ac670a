package replica

import (
	"fmt"
	"path"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
)

// tree tells all that people see of a filesystem, by path. Files with several names have the
// number of the inode, by which they are known to be one.
func tree(t require.TestingT, s catalog.Contents) map[string]string {
	out := map[string]string{}
	root, err := s.Rows.Attr(ctx, machine.Root)
	require.NoError(t, err)
	var walk func(at string, a *machine.Attr)
	walk = func(at string, a *machine.Attr) {
		x, err := s.Rows.Xattrs(ctx, &machine.Caller{}, a.Ino)
		require.NoError(t, err)
		out[at] = fmt.Sprintf("%+v %q %s", *a, x.List, content(t, s, a))
		if a.Type != machine.TypeDir {
			return
		}
		l, err := s.Rows.Entries(ctx, a.Ino, 0, machine.MaxPage, true)
		require.NoError(t, err)
		for _, e := range l.List {
			walk(path.Join(at, e.Name), e.Attr)
		}
	}
	walk("/", root)
	return out
}

// content returns what is in a file, with its holes.
func content(t require.TestingT, s catalog.Contents, a *machine.Attr) (out string) {
	if a.Type != machine.TypeFile {
		return ""
	}
	m, err := s.Rows.Map(ctx, a.Ino, 0, a.Size)
	require.NoError(t, err)
	for _, k := range m.Chunks {
		end := uint64(0)
		for _, e := range k.Extents {
			data := ""
			if e.Blob.Len > 0 {
				b, err := s.Data.Get(ctx, e.Blob, int(e.At), int(e.Len))
				require.NoError(t, err)
				for _, p := range b.Parts() {
					data += string(p)
				}
				b.Release()
			} else {
				plain := make([]byte, e.Len)
				require.NoError(t, s.Data.OpenSmall(plain, e.Data, int(e.At)))
				data = string(plain)
			}
			if e.Off != end {
				out += fmt.Sprintf("@%d:", e.Off)
			}
			out += data
			end = e.Off + uint64(e.Len)
		}
	}
	return out
}
