package console

import (
	"archive/zip"
	"bytes"
	"cmp"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

func fileOf(key string, content []byte, then error) member {
	return member{key: key, write: func(w io.Writer) error { return cmp.Or(failure(w.Write(content)), then) }}
}

func TestZipThatBreaksOffIsInvalid(t *testing.T) {
	var inner bytes.Buffer
	require.NoError(t, writeZip(&inner, "", []member{fileOf("a", make([]byte, 100_000), nil)}))
	for _, sent := range []int{0, 10, 200_000} {
		var out bytes.Buffer
		members := []member{fileOf("inner.zip", inner.Bytes(), nil), fileOf("broken", make([]byte, sent), io.ErrUnexpectedEOF)}
		require.ErrorIs(t, writeZip(&out, "", members), io.ErrUnexpectedEOF)
		require.NotContains(t, out.String()[out.Len()-66<<10:], "PK\x05\x06", "no end of a directory")
	}
}

func TestZipGoesOnWithoutADeletedFile(t *testing.T) {
	var out bytes.Buffer
	require.NoError(t, writeZip(&out, "", []member{
		{key: "deleted", write: func(io.Writer) error { return errMemberDeleted }},
		{key: "empty", write: func(io.Writer) error { return nil }},
	}))
	archive, err := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))
	require.NoError(t, err)
	require.Len(t, archive.File, 1)
	require.Equal(t, "empty", archive.File[0].Name)
}

func TestZipNamesAreLocalAndDistinct(t *testing.T) {
	members := []member{{key: "top/"}, {key: "top/empty/"}}
	for _, key := range []string{"../up", "_../up", "/root", `..\up`, "C:x", "a", "a/b", "a~2", "slash/", ""} {
		members = append(members, fileOf("top/"+key, nil, nil))
	}
	want := []string{"", "empty/", "_../up", "_../up~2", "_/root", ".._up", "C_x", "a~2", "a/b", "a~2~2", "slash/_", "_~2"}
	require.Equal(t, want, zipNames("top/", members))
}
