package diskfs

import (
	"io"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/arena"
)

// Large transfers bypass the page cache: allocating, filling and evicting its pages costs more CPU
// than the transfer itself. Where a filesystem rejects direct I/O, they use the cache.
const (
	// minDirect is the smallest transfer that bypasses the cache.
	minDirect = 256 << 10
	// directAlign is the alignment of a direct transfer's offset, length and memory.
	directAlign = 4 << 10
	// maxStaged bounds the aligned copy that one direct write needs.
	maxStaged = 4 << 20
)

// openDirect opens f again, for one direct transfer of n bytes. A descriptor kept for each file
// would double their number. ok is false if the transfer should use the page cache.
func openDirect(f File, n int) (fd int, ok bool) {
	file, ok := f.(*osFile)
	if !ok || n < minDirect {
		return 0, false
	}
	cached, err := file.acquire()
	if err != nil {
		return 0, false
	}
	defer file.release()
	fd, err = unix.Open("/proc/self/fd/"+strconv.Itoa(int(cached.Fd())), unix.O_RDWR|unix.O_DIRECT|unix.O_CLOEXEC, 0)
	return fd, err == nil
}

// ReadBulk returns n bytes of f from off, in a buffer that the caller gives to [arena.Put], also
// after an error. Errors are those of [File.ReadAt].
func ReadBulk(f File, off int64, n int) ([]byte, error) {
	if fd, ok := openDirect(f, n); ok {
		defer unix.Close(fd)
		skip := int(off % directAlign)
		buf := arena.Get((skip + n + directAlign - 1) &^ (directAlign - 1))
		if got, _ := unix.Pread(fd, buf, off-int64(skip)); got >= skip+n {
			return buf[skip : skip+n], nil
		}
		arena.Put(buf) // the cache tells the reason, and reads around a bad sector
	}
	buf := arena.Get(n)
	_, err := f.ReadAt(buf, off)
	return buf, err
}

// WriteBulk is [File.WriteVec] for data that will not be read soon. It needs [File.Sync] all the
// same. Partial pages at either end go through the page cache.
func WriteBulk(f File, bufs [][]byte, off int64) error {
	left := 0
	for _, b := range bufs {
		left += len(b)
	}
	fd, ok := openDirect(f, left)
	if !ok {
		return f.WriteVec(bufs, off)
	}
	defer unix.Close(fd)
	file := f.(*osFile)
	if _, err := file.acquire(); err != nil {
		return err
	}
	defer file.changed(true)
	stage := arena.Get(min(left, maxStaged))
	defer arena.Put(stage)
	for src := (gather{rest: bufs}); left > 0; {
		n := min(left, maxStaged) &^ (directAlign - 1)
		direct := n > 0 && off%directAlign == 0
		if !direct {
			n = min(left, directAlign-int(off%directAlign))
		}
		src.fill(stage[:n])
		var err error
		if direct {
			err = writeDirect(fd, stage[:n], off)
		}
		if !direct || err == unix.EINVAL || err == io.ErrShortWrite {
			err = f.WriteVec([][]byte{stage[:n]}, off)
		}
		if err != nil {
			return err
		}
		off, left = off+int64(n), left-n
	}
	return nil
}

func writeDirect(fd int, b []byte, off int64) error {
	n, err := unix.Pwrite(fd, b, off)
	if err == unix.EINTR || err == nil && n < len(b) {
		return io.ErrShortWrite
	}
	return err
}

// gather copies from buffers in order, without changing them.
type gather struct {
	current []byte
	rest    [][]byte
}

func (g *gather) fill(dst []byte) {
	for len(dst) > 0 {
		if len(g.current) == 0 {
			g.current, g.rest = g.rest[0], g.rest[1:]
		}
		n := copy(dst, g.current)
		dst, g.current = dst[n:], g.current[n:]
	}
}
