package intake

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// MaxValues is the usual limit on the values of a JSON document.
const MaxValues = 50_000

// DecodeJSON reads the first JSON value of doc into v. It refuses unknown fields, and decodes nothing if
// doc has more than maxValues members and list elements. An empty document gives io.EOF.
func DecodeJSON(doc []byte, v any, maxValues int) error {
	if hasMoreValues(doc, maxValues) {
		return fmt.Errorf("the document has more than %d values", maxValues)
	}
	d := json.NewDecoder(bytes.NewReader(doc))
	d.DisallowUnknownFields()
	return d.Decode(v)
}

// hasMoreValues counts the characters after which a value may begin.
func hasMoreValues(doc []byte, limit int) bool {
	quoted := false
	for i := 0; i < len(doc) && limit >= 0; i++ {
		switch c := doc[i]; {
		case c == '"':
			quoted = !quoted
		case quoted && c == '\\':
			i++
		case !quoted && (c == ',' || c == '[' || c == '{'):
			limit--
		}
	}
	return limit < 0
}
