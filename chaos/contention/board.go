package contention

import (
	"os"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The dimensions of the board.
const (
	maxMounts  = 8
	maxWorkers = 2 * (maxMounts + 1) // of one kind of work
	maxWork    = 16
	jobs       = 4
)

// board is the memory that all processes of a run share. It holds no pointers.
type board struct {
	ending atomic.Bool // the duration is over
	work   [maxWork]workState
}

// workState belongs to the processes of one kind of work.
type workState struct {
	failed atomic.Bool
	rounds [maxWorkers]atomic.Int64

	holders atomic.Int64 // of a counter's lock: 1 for each shared holder, and exclusive for the others
	value   atomic.Int64 // of a counter, or the size of a locked log

	appended [maxWorkers]atomic.Int64 // the committed records of each appender
	finished atomic.Int64             // appenders that have ended

	jobs [jobs]jobState
}

// newBoard returns an empty board, and the file through which other processes map it.
func newBoard() (*board, *os.File, error) {
	fd, err := unix.MemfdCreate("board", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, nil, os.NewSyscallError("memfd_create", err)
	}
	file := os.NewFile(uintptr(fd), "board")
	var b *board
	err = file.Truncate(int64(unsafe.Sizeof(*b)))
	if err == nil {
		b, err = mapBoard(fd)
	}
	if err != nil {
		file.Close()
		return nil, nil, err
	}
	return b, file, nil
}

func mapBoard(fd int) (*board, error) {
	memory, err := unix.MmapPtr(fd, 0, nil, unsafe.Sizeof(board{}), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	return (*board)(memory), os.NewSyscallError("mmap", err)
}

func (b *board) unmap() {
	_ = unix.MunmapPtr(unsafe.Pointer(b), unsafe.Sizeof(*b)) // it fails only for a wrong address
}
