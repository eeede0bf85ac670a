package backend

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"syscall"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// Content is the bytes of an open file, up to the size that it had when it was opened.
type Content struct {
	*io.SectionReader
	ETag string
	file mount.File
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
	defer content.file.Close()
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
	etag := fmt.Sprintf(`"%d-%d"`, uint64(now.Ino), now.Data)
	checked := &checkedFile{openFile: openFile{ctx, f}, fs: m.FS, opened: *now}
	return Content{io.NewSectionReader(checked, 0, int64(now.Size)), etag, f}, nil
}

var errRewritten = store.Errorf(store.KindConflict, "read file", "the file was rewritten while it was read; try again, or read it from a snapshot")

// checkedFile withholds a file's last bytes if those before them have changed since they were read. A
// file that only grows passes.
type checkedFile struct {
	openFile
	fs     *mount.FS
	opened machine.Attr

	start, end int64  // of the latest consecutive reads
	sum        uint32 // of their bytes
}

func (f *checkedFile) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.openFile.ReadAt(p, off)
	if err != nil {
		return 0, err
	}
	if off != f.end {
		f.start = off
		f.sum = 0
	}
	f.end = off + int64(n)
	f.sum = crc32.Update(f.sum, crc32.IEEETable, p)
	if f.start < off && f.end == int64(f.opened.Size) {
		if err := f.verify(); err != nil {
			return 0, err
		}
	}
	return n, nil
}

func (f *checkedFile) verify() error {
	ctx, cancel := context.WithTimeout(f.ctx, ioTime)
	defer cancel()
	now, err := f.fs.Attr(ctx, f.opened.Ino)
	if err != nil || now.Data == f.opened.Data {
		return err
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
