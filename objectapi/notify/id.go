package notify

import (
	"crypto/sha256"
	"fmt"
)

const timeFormat = "2006-01-02T15:04:05.000Z"

// uuid returns the UUID that stands for a name (RFC 9562, version 8).
func uuid(name string) string {
	b := sha256.Sum256([]byte(name))
	b[6], b[8] = b[6]&0x0f|0x80, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:16])
}
