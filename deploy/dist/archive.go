package main

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"time"
)

// writeArchive writes the part of a built checkout that deploy/install.sh needs.
func (r *release) writeArchive(w io.Writer, b binary) error {
	zip := gzip.NewWriter(w)
	t := r.newTar(zip)
	top := "cairn-" + r.version
	t.copy(top+"/bin/cairn", b.path, 0o755)
	for _, root := range []string{"README.md", "SECURITY.md", "docs", "deploy"} {
		err := fs.WalkDir(os.DirFS(r.source), root, func(name string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case name == "deploy/dist":
				return fs.SkipDir
			case d.IsDir() || d.Name()[0] == '.' || path.Ext(name) == ".go": // .env would hold keys
			case path.Ext(name) == ".sh":
				t.copy(top+"/"+name, path.Join(r.source, name), 0o755)
			default:
				t.copy(top+"/"+name, path.Join(r.source, name), 0o644)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return errors.Join(t.close(), zip.Close())
}

// tarWriter writes a tar archive. close returns the errors of all calls.
type tarWriter struct {
	w    *tar.Writer
	date time.Time
	dirs map[string]bool
	err  error
}

func (r *release) newTar(w io.Writer) *tarWriter {
	return &tarWriter{w: tar.NewWriter(w), date: r.date, dirs: map[string]bool{".": true}}
}

func (t *tarWriter) header(h tar.Header) {
	if parent := path.Dir(path.Clean(h.Name)); !t.dirs[parent] {
		t.dir(parent, 0o755, 0)
	}
	h.ModTime = t.date
	t.err = errors.Join(t.err, t.w.WriteHeader(&h))
}

func (t *tarWriter) dir(name string, mode int64, owner int) {
	t.dirs[name] = true
	t.header(tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: mode, Uid: owner, Gid: owner})
}

func (t *tarWriter) file(name string, data []byte, mode int64) {
	t.header(tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: mode, Size: int64(len(data))})
	_, err := t.w.Write(data)
	t.err = errors.Join(t.err, err)
}

func (t *tarWriter) copy(name, source string, mode int64) {
	data, err := os.ReadFile(source)
	t.err = errors.Join(t.err, err)
	t.file(name, data, mode)
}

func (t *tarWriter) close() error { return errors.Join(t.err, t.w.Close()) }
