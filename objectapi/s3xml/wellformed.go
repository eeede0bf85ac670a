package s3xml

import (
	"bytes"
	"regexp"
)

// forbidden matches the references that a [Writer] makes for characters that XML 1.0 cannot hold.
var forbidden = regexp.MustCompile(`&#x([0-8bcef]|1[0-9a-f]|fff[ef]);`)

// WellFormed returns a document with U+FFFD in place of each character that XML parsers reject.
// It is for responses: a stored document must keep its text exactly.
func WellFormed(doc []byte) []byte {
	if !bytes.Contains(doc, []byte("&#x")) {
		return doc
	}
	return forbidden.ReplaceAllLiteral(doc, []byte("\uFFFD"))
}
