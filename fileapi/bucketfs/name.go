package bucketfs

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// A part is what is between two slashes of a key. Where it can be the name of a file, it is.
// Else the name is an alias: the beginning of the part, "~", and 16 digits of its hash, to which the "/" of a directory belongs. A part
// that looks like an alias gets one as well, so that none takes the name of another.
const hashDigits = 16

// nameOf returns the name of a part, of a directory or a file. taken says that a directory has
// it already.
func nameOf(part string, dir, taken bool) string {
	if !taken && part != "" && part != "." && part != ".." && len(part) <= machine.MaxName &&
		!strings.Contains(part, "\x00") && !isAlias(part) {
		return part
	}
	whole := part
	if dir {
		whole += "/"
	}
	sum := sha256.Sum256([]byte(whole))
	begin := strings.ReplaceAll(part, "\x00", "")
	for room := machine.MaxName - hashDigits - 1; len(begin) > room; {
		_, n := utf8.DecodeLastRuneInString(begin)
		begin = begin[:len(begin)-n]
	}
	return begin + "~" + hex.EncodeToString(sum[:hashDigits/2])
}

func isAlias(name string) bool {
	at := len(name) - hashDigits
	return at > 0 && name[at-1] == '~' && strings.Trim(name[at:], "0123456789abcdef") == ""
}

// newName checks a name that something is to get. It is the part then.
func newName(name string) error {
	switch {
	case len(name) > machine.MaxName:
		return &store.Error{Op: "make", Kind: store.KindTooLarge, Reason: machine.ReasonLong, Resource: name}
	case isAlias(name), !utf8.ValidString(name):
		return &store.Error{Op: "make", Kind: store.KindInvalid, Reason: machine.ReasonArgument, Resource: name}
	}
	return nil
}
