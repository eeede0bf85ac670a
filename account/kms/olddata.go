package kms

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// Builds before the first release (d3c8829) wrote keys of format 1. A key keeps it until it is changed.

const (
	firstFormat = 1
	firstHead   = 1 + 1 + 8
	versionSize = xgcm.NonceSize + xgcm.KeySize + xgcm.Overhead
)

// decodeFirst reads format 1: u8 format | u8 state | u64 deletion ms | for each version, from
// 1 on: 24 B nonce | sealed material.
func (e *entry) decodeFirst(b []byte) bool {
	if len(b) < firstHead || (len(b)-firstHead)%versionSize != 0 {
		return false
	}
	e.State, e.Deletion, e.RootKey = State(b[1]), store.Time(binary.BigEndian.Uint64(b[2:])), "cluster"
	for b = b[firstHead:]; len(b) > 0; b = b[versionSize:] {
		e.Versions = append(e.Versions, b[:versionSize:versionSize])
	}
	e.Rotations = make([]Rotation, max(len(e.Versions)-1, 0))
	return true
}
