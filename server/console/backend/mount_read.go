package backend

import (
	"cmp"
	"context"
	"fmt"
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
	return Content{io.NewSectionReader(openFile{ctx, f}, 0, int64(now.Size)), etag, f}, nil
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
