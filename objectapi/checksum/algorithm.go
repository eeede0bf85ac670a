package checksum

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"hash"
	"hash/crc32"
	"strings"

	"github.com/cespare/xxhash/v2"
	"github.com/minio/crc64nvme"
	"github.com/zeebo/xxh3"
)

// Algorithm is a checksum algorithm. Zero is none.
type Algorithm uint8

// The algorithms. Numbers are stored.
const (
	None      Algorithm = 0
	CRC32     Algorithm = 1
	CRC32C    Algorithm = 2
	CRC64NVME Algorithm = 3
	SHA1      Algorithm = 4
	SHA256    Algorithm = 5
	SHA512    Algorithm = 6
	MD5       Algorithm = 7
	XXHASH64  Algorithm = 8
	XXHASH3   Algorithm = 9
	XXHASH128 Algorithm = 10

	last = XXHASH128
)

// All lists the algorithms in the order of their numbers.
var All = [...]Algorithm{CRC32, CRC32C, CRC64NVME, SHA1, SHA256, SHA512, MD5, XXHASH64, XXHASH3, XXHASH128}

var (
	names   = [...]string{"", "CRC32", "CRC32C", "CRC64NVME", "SHA1", "SHA256", "SHA512", "MD5", "XXHASH64", "XXHASH3", "XXHASH128"}
	headers = [...]string{
		"", "x-amz-checksum-crc32", "x-amz-checksum-crc32c", "x-amz-checksum-crc64nvme",
		"x-amz-checksum-sha1", "x-amz-checksum-sha256", "x-amz-checksum-sha512", "x-amz-checksum-md5",
		"x-amz-checksum-xxhash64", "x-amz-checksum-xxhash3", "x-amz-checksum-xxhash128",
	}
	sizes      = [...]int{0, 4, 4, 8, 20, 32, 64, 16, 8, 8, 16}
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// Parse returns the algorithm of a name as it stands in
// x-amz-checksum-algorithm; case does not matter. None if it is unknown.
func Parse(name string) Algorithm {
	for _, a := range All {
		if strings.EqualFold(name, names[a]) {
			return a
		}
	}
	return None
}

// ParseHeader returns the algorithm of a header or trailer name such as
// "x-amz-checksum-crc32"; case does not matter. None if it is no such name.
func ParseHeader(name string) Algorithm {
	for _, a := range All {
		if strings.EqualFold(name, headers[a]) {
			return a
		}
	}
	return None
}

// String returns the algorithm's name in S3, "CRC32C".
func (a Algorithm) String() string {
	if a > last {
		return "unknown"
	}
	return names[a]
}

// Header returns the lower-case name of the header that carries the checksum.
func (a Algorithm) Header() string {
	if a > last {
		return ""
	}
	return headers[a]
}

// Element returns the name of the XML element that carries the checksum.
func (a Algorithm) Element() string { return "Checksum" + a.String() }

// Size returns the checksum's length in bytes, 0 for an unknown algorithm.
func (a Algorithm) Size() int {
	if a > last {
		return 0
	}
	return sizes[a]
}

// IsCRC reports whether checksums of parts combine to that of the whole.
func (a Algorithm) IsCRC() bool { return a >= CRC32 && a <= CRC64NVME }

// New returns a hash whose Sum is the checksum, big-endian for CRCs and xxHash. It panics
// for an algorithm that is none of the constants.
func (a Algorithm) New() hash.Hash {
	switch a {
	case CRC32:
		return crc32.NewIEEE()
	case CRC32C:
		return crc32.New(castagnoli)
	case CRC64NVME:
		return crc64nvme.New()
	case SHA1:
		return sha1.New()
	case SHA256:
		return sha256.New()
	case SHA512:
		return sha512.New()
	case MD5:
		return md5.New()
	case XXHASH64:
		return xxhash.New()
	case XXHASH3:
		return xxh3.New()
	case XXHASH128:
		return xxh128{xxh3.New()}
	}
	panic("checksum: no such algorithm: " + a.String())
}

// xxh128 is XXH3 with a sum of 128 bits.
type xxh128 struct{ *xxh3.Hasher }

func (xxh128) Size() int { return 16 }

func (h xxh128) Sum(b []byte) []byte {
	sum := h.Sum128().Bytes()
	return append(b, sum[:]...)
}

// Sum returns the checksum of b.
func (a Algorithm) Sum(b []byte) []byte {
	h := a.New()
	h.Write(b)
	return h.Sum(nil)
}

// Encode returns sum as S3 writes it, in base64.
func Encode(sum []byte) string { return base64.StdEncoding.EncodeToString(sum) }

// Decode reads the base64 form of a checksum of algorithm a; ok is false if it
// is not one.
func (a Algorithm) Decode(s string) (sum []byte, ok bool) {
	if len(s) > base64.StdEncoding.EncodedLen(sha512.Size) {
		return nil, false
	}
	b, err := base64.StdEncoding.Strict().DecodeString(s)
	return b, err == nil && len(b) == a.Size() && len(b) > 0
}
