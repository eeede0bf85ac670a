package wire

import (
	"crypto/sha256"
	"encoding/hex"
)

const (
	// RecordQuery is the subresource of a bucket that has its [Record]. Requests for it need [ImportHeader].
	RecordQuery = "cairn-migration"
	// RecordRoot is the element of a [Record].
	RecordRoot = "Migration"

	// PolicyHeader has the [Digest] of a bucket policy that a migration copied. If that is the
	// bucket's policy, and the caller may replace it, it does not apply to the request.
	PolicyHeader = "X-Amz-Cairn-Import-Policy"
)

// Record says where a bucket was migrated from, and which of its settings came from there.
type Record struct {
	Host     string    // of the source, with its port
	Bucket   string    // its name there
	Created  string    // when the source says that it was made; empty if it does not
	Settings []Setting `xml:"Setting"`
}

// Setting is a setting as a migration left it.
type Setting struct {
	Name   string // its subresource, such as "cors"
	Digest string
}

// Digest returns the SHA-256 of a document in hexadecimal.
func Digest(doc []byte) string {
	sum := sha256.Sum256(doc)
	return hex.EncodeToString(sum[:])
}
