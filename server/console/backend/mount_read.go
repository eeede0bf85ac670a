package backend

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// Content is the bytes of an open file, up to the size that it had when it was opened.
type Content struct {
	*io.SectionReader
	checked *checkedFile
}

// Serve answers a request for the file or one range of it. It sends the length, so a client notices a read that fails.
func (c Content) Serve(w http.ResponseWriter, r *http.Request) {
	if strings.Contains(r.Header.Get("Range"), ",") { // only consecutive reads are checked, so send the whole file
		r = r.Clone(r.Context())
		r.Header.Del("Range")
	}
	opened := c.checked.opened
	w.Header().Set("ETag", fmt.Sprintf(`"%d-%d"`, uint64(opened.Ino), opened.Data))
	conditional := r.Header.Get("If-Range") != "" || r.Header.Get("If-Match") != ""
	http.ServeContent(checkedResponse{w, c.checked, conditional}, r, "", time.Time{}, c)
}

// checkedResponse tells a checkedFile what the response's headers promise, before the body is read.
type checkedResponse struct {
	http.ResponseWriter
	file        *checkedFile
	conditional bool
}

func (w checkedResponse) WriteHeader(status int) {
	w.file.length, _ = strconv.ParseInt(w.Header().Get("Content-Length"), 10, 64) // an error response has none
	w.file.resumed = w.conditional && status == http.StatusPartialContent
	w.file.restart(0) // forget the read that detects the content type
	w.ResponseWriter.WriteHeader(status)
}

// Read calls use with the bytes of a regular file. If that is deleted, it reads what has its path now.
func (m *Mount) Read(ctx context.Context, n Name, use func(Content) error) error {
	content, err := m.openContent(ctx, n)
	for i := 1; i < attempts && store.ReasonOf(err) == machine.ReasonStale; i++ {
		n, err = m.Find(ctx, n.Path)
		if err != nil {
			return err
		}
		content, err = m.openContent(ctx, n)
	}
	if err != nil {
		return about(n.Path, err)
	}
	defer content.checked.file.Close()
	return use(content)
}

// attempts bounds the tries to use a path whose file other mounts keep replacing.
const attempts = 5

func (m *Mount) openContent(ctx context.Context, n Name) (Content, error) {
	if n.Type != machine.TypeFile {
		return Content{}, notRegular(n.Path)
	}
	f, err := m.Open(ctx, &m.user, n.Ino, syscall.O_RDONLY)
	if err != nil {
		return Content{}, err
	}
	now, err := m.Attr(ctx, n.Ino)
	if err != nil {
		return Content{}, cmp.Or(err, f.Close())
	}
	checked := &checkedFile{openFile: openFile{ctx, f}, fs: m.FS, opened: *now}
	return Content{io.NewSectionReader(checked, 0, int64(now.Size)), checked}, nil
}

var errRewritten = store.Errorf(store.KindConflict, "read file", "the file was rewritten while it was read; try again, or read it from a snapshot")

// checkedFile withholds the last bytes of a file or range if those before them have changed since they
// were read. A file that only grows passes.
type checkedFile struct {
	openFile
	fs     *mount.FS
	opened machine.Attr

	length  int64 // of the requested range, or 0
	resumed bool  // the client has other bytes of this version, so any change fails

	start, end int64  // of the latest consecutive reads
	sum        uint32 // of their bytes
}

func (f *checkedFile) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.openFile.ReadAt(p, off)
	if err != nil {
		return 0, err
	}
	if off != f.end {
		f.restart(off)
	}
	f.end = off + int64(n)
	f.sum = crc32.Update(f.sum, crc32.IEEETable, p)
	last := f.end == int64(f.opened.Size) || f.end-f.start == f.length
	if last && (f.start < off || f.resumed) {
		if err := f.verify(); err != nil {
			return 0, err
		}
	}
	return n, nil
}

func (f *checkedFile) restart(off int64) {
	f.start = off
	f.end = off
	f.sum = 0
}

func (f *checkedFile) verify() error {
	ctx, cancel := context.WithTimeout(f.ctx, ioTime)
	defer cancel()
	now, err := f.fs.Attr(ctx, f.opened.Ino)
	if err != nil || now.Data == f.opened.Data {
		return err
	}
	if f.resumed {
		return errRewritten
	}
	again := crc32.NewIEEE()
	if _, err := io.Copy(again, io.NewSectionReader(f.openFile, f.start, f.end-f.start)); err != nil {
		return err
	}
	if again.Sum32() != f.sum {
		return errRewritten
	}
	return nil
}

func notRegular(at string) error {
	return store.Errorf(store.KindInvalid, "open file", "/%s is not a regular file", at)
}

// ioTime bounds one read or write. A mount by itself would wait for the cluster forever.
const ioTime = time.Minute

type openFile struct {
	ctx  context.Context
	file mount.File
}

// ReadAt fails if the file has become shorter, so that a part cannot pass for the whole.
func (f openFile) ReadAt(p []byte, off int64) (int, error) {
	ctx, cancel := context.WithTimeout(f.ctx, ioTime)
	defer cancel()
	n, err := f.file.Read(ctx, p, off)
	if err == nil && n < len(p) {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

func (f openFile) WriteAt(p []byte, off int64) (int, error) {
	ctx, cancel := context.WithTimeout(f.ctx, ioTime)
	defer cancel()
	return f.file.Write(ctx, p, off)
}
