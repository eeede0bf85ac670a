package raftgroup

import "encoding/binary"

// writeLogHalf is how many bytes of keys a writeLog remembers at least.
const writeLogHalf = 128 << 10

// writeLog has the keys of a group's latest writes. A position counts the bytes before it.
type writeLog struct {
	start        int64  // the position of older
	older, newer []byte // u32 length | key, repeated
}

func (l *writeLog) end() int64 { return l.start + int64(len(l.older)+len(l.newer)) }

func (l *writeLog) add(key []byte) {
	if len(l.newer) > writeLogHalf {
		l.start += int64(len(l.older))
		l.older, l.newer = l.newer, l.older[:0]
	}
	l.newer = binary.BigEndian.AppendUint32(l.newer, uint32(len(key)))
	l.newer = append(l.newer, key...)
}

// forget makes all positions so far too old for replay.
func (l *writeLog) forget() { *l = writeLog{start: l.end() + 1} }

// replay visits the keys from a position on. It reports false, and visits none, if some are forgotten.
func (l *writeLog) replay(from int64, visit func(key []byte)) bool {
	if from < l.start {
		return false
	}
	skip := int(from - l.start)
	for _, keys := range [][]byte{l.older, l.newer} {
		skipped := min(skip, len(keys))
		skip -= skipped
		for keys = keys[skipped:]; len(keys) > 0; {
			end := 4 + binary.BigEndian.Uint32(keys)
			visit(keys[4:end])
			keys = keys[end:]
		}
	}
	return true
}
