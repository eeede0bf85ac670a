package sockio

import (
	"net"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// maxVector bounds the bytes of one system call, and maxParts its buffers.
const maxVector, maxParts = 256 << 10, 256

// WriteBuffers writes and consumes bufs, as [net.Buffers.WriteTo] does.
func (c *Conn) WriteBuffers(bufs *net.Buffers) error {
	h := &c.out
	h.Lock()
	defer h.Unlock()
	h.vector = bufs
	h.errno = 0
	err := c.raw.Write(h.call)
	h.vector = nil
	if err == nil && h.errno != 0 {
		return c.failed("writev", h.errno)
	}
	return err
}

// writeVector is [half.write] for [Conn.WriteBuffers].
func (h *half) writeVector(fd uintptr) bool {
	for consume(h.vector, 0); len(*h.vector) > 0; {
		h.parts = appendParts(h.parts[:0], *h.vector)
		n, _, errno := syscall.RawSyscall(syscall.SYS_WRITEV, fd, uintptr(unsafe.Pointer(&h.parts[0])), uintptr(len(h.parts)))
		clear(h.parts)
		switch errno {
		case 0:
			consume(h.vector, int(n))
		case syscall.EAGAIN:
			return false
		case syscall.EINTR:
		default:
			h.errno = errno
			return true
		}
	}
	return true
}

// appendParts describes as much of bufs as one call may write.
func appendParts(parts []unix.Iovec, bufs net.Buffers) []unix.Iovec {
	room := maxVector
	for _, b := range bufs[:min(len(bufs), maxParts)] {
		if n := min(len(b), room); n > 0 {
			part := unix.Iovec{Base: &b[0]}
			part.SetLen(n)
			parts = append(parts, part)
			room -= n
		}
	}
	return parts
}

// consume drops the first n bytes, and the empty buffers after them.
func consume(bufs *net.Buffers, n int) {
	rest := *bufs
	for len(rest) > 0 && len(rest[0]) <= n {
		n -= len(rest[0])
		rest = rest[1:]
	}
	if n > 0 {
		rest[0] = rest[0][n:]
	}
	*bufs = rest
}
