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

	// RunHeader has the sender's [Record.Run]. The request fails if a later run has claimed the bucket.
	RunHeader = "X-Amz-Cairn-Import-Run"
	// Superseded is the message of that error, and of a record that does not follow the stored one.
	Superseded = "Another run of the migration has taken over the bucket."
)

// Record says where a bucket was migrated from, and which of its settings came from there.
type Record struct {
	Host     string    // of the source, with its port
	Bucket   string    // its name there
	Created  string    // when the source says that it was made; empty if it does not
	Settings []Setting `xml:"Setting"`

	FirstHost string // the source's address in its first run, which names its users; empty: Host
	Newcomer  bool   // the source may not be the store that earlier runs found at that address

	Run   uint64 // counts the runs that have claimed the bucket
	Nonce string // tells two runs apart that claim the same number

	Synced int64 // when the last pass began that copied every listed version, in Unix milliseconds

	Started int64  // when the source last started, in Unix milliseconds; 0 if it does not tell
	Doubt   string // why the source may have lost something; it stays until the user denies that
}

// Follows reports whether r may replace the stored record: it is from the same run, or from the next.
func (r *Record) Follows(stored *Record) bool {
	return r.Run == stored.Run+1 || r.Run == stored.Run && r.Nonce == stored.Nonce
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
