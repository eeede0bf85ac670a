package compat

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

// pack archives a directory. The large window lets the replicas of the same data share space.
func pack(t *testing.T, dir, file string) {
	t.Helper()
	var out bytes.Buffer
	compressor, err := zstd.NewWriter(&out, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithWindowSize(128<<20))
	require.NoError(t, err)
	archive := tar.NewWriter(compressor)
	require.NoError(t, archive.AddFS(os.DirFS(dir)))
	require.NoError(t, archive.Close())
	require.NoError(t, compressor.Close())
	require.Less(t, out.Len(), 4<<20, "the recording is too large to commit")
	require.NoError(t, os.WriteFile(file, out.Bytes(), 0o644))
}

// unpack extracts an archive into a new directory.
func unpack(t *testing.T, file string) string {
	t.Helper()
	in, err := os.Open(file)
	require.NoError(t, err)
	defer in.Close()
	decompressor, err := zstd.NewReader(in)
	require.NoError(t, err)
	defer decompressor.Close()
	dir := t.TempDir()
	for archive := tar.NewReader(decompressor); ; {
		header, err := archive.Next()
		if err == io.EOF {
			return dir
		}
		require.NoError(t, err)
		path := filepath.Join(dir, header.Name)
		if header.Typeflag == tar.TypeDir {
			require.NoError(t, os.Mkdir(path, 0o700))
			continue
		}
		out, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		require.NoError(t, err)
		_, err = io.Copy(out, archive)
		require.NoError(t, errors.Join(err, out.Close()))
	}
}

func writeJSON(t *testing.T, file string, value any) {
	t.Helper()
	text, err := json.Marshal(value)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, text, 0o600))
}

func readJSON[T any](t *testing.T, file string) *T {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	value := new(T)
	require.NoError(t, json.Unmarshal(text, value))
	return value
}
