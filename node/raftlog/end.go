package raftlog

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// End is where a log that is not open ends. It compares two copies of one log.
type End struct {
	Frame uint64 // the number of the last frame; 0 if there is none

	sum, sumBefore uint32   // the checksums of that frame and of the one before it
	in             *segment // that has the frame
	at             span
}

// ReadEnd finds the last frame of the log in a directory of the operating system. It changes nothing.
func ReadEnd(dir string) (end End, err error) {
	segs, err := readHeaders(dir)
	if err != nil {
		return end, err
	}
	// The newest segment may be empty, and the one before it may have only one frame.
	for _, s := range segs[max(0, len(segs)-3):] {
		if err := s.withFile(dir, func() error { return end.advance(s, math.MaxUint64) }); err != nil {
			return end, err
		}
	}
	return end, nil
}

// ErrReclaimed says that a log has gone past a frame and no longer stores it.
var ErrReclaimed = errors.New("the frame was reclaimed")

// In reports whether the log in a directory, which may be open, has the same frame.
func (e End) In(dir string) (bool, error) {
	segs, err := readHeaders(dir)
	if err != nil {
		return false, err
	}
	for i, s := range slices.Backward(segs) {
		if s.first > e.Frame {
			continue
		}
		var own End
		if err := s.withFile(dir, func() error { return own.advance(s, e.Frame) }); err != nil {
			return false, err
		}
		if own.Frame < e.Frame && i < len(segs)-1 {
			break
		}
		return own.Frame == e.Frame && own.sum == e.sum, nil
	}
	return false, ErrReclaimed
}

// readHeaders returns the segments in a directory, oldest first.
func readHeaders(dir string) ([]*segment, error) {
	names, err := vfs.Default.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var segs []*segment
	for _, name := range names {
		num, ok := fileNumber(name)
		if !ok {
			continue
		}
		s := &segment{num: num}
		err := s.withFile(dir, func() error {
			ok, err := s.readHeader()
			if ok {
				segs = append(segs, s)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	slices.SortFunc(segs, func(a, b *segment) int { return cmp.Compare(a.seq, b.seq) })
	return segs, nil
}

// withFile has the segment's file open for reading while read runs.
func (s *segment) withFile(dir string, read func() error) (err error) {
	s.f, err = vfs.Default.Open(filepath.Join(dir, fileName(s.num)))
	if err != nil {
		return err
	}
	defer s.f.Close()
	info, err := s.f.Stat()
	if err != nil {
		return err
	}
	s.size = info.Size() + blockSize // the padding of the last frame may be missing
	return read()
}

// advance moves the end over the frames of a segment, up to frame last.
func (e *End) advance(s *segment, last uint64) error {
	r := &reader{f: s.f}
	off := int64(blockSize)
	for next := s.first; next <= last; next++ {
		number, payload, ok, err := frameAt(r, s, off)
		if err != nil || !ok || number != next {
			return err
		}
		size := len(payload)
		sum, err := r.at(off, 4)
		if err != nil {
			return err
		}
		*e = End{Frame: number, sum: binary.BigEndian.Uint32(sum), sumBefore: e.sum, in: s, at: span{off, off + frameHeader + int64(size)}}
		off += framed(size)
	}
	return nil
}

// Follows reports whether the log is another one with exactly one more frame.
func (e End) Follows(other End) bool {
	return other.Frame > 0 && e.Frame == other.Frame+1 && e.sumBefore == other.sum
}

// CopyFrame appends the last frame of the log in from to a log that it [End.Follows]. It takes the
// writer's steps, so a crash leaves the frame whole or not at all.
func (e End) CopyFrame(from, to string) error {
	frame := make([]byte, framed(int(e.at.end-e.at.off-frameHeader)))
	err := e.in.withFile(from, func() error {
		_, err := e.in.f.ReadAt(frame[:e.at.end-e.at.off], e.at.off)
		return err
	})
	if err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(to, fileName(e.in.num)), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.WriteAt(e.in.header(), 0); err != nil {
		return err
	}
	if err := errors.Join(f.Sync(), syncDir(vfs.Default, to)); err != nil {
		return err
	}
	if _, err := f.WriteAt(frame, e.at.off); err != nil {
		return err
	}
	return f.Sync()
}
