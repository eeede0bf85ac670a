package audit

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"strings"
)

// maxDocument bounds what [Document] parses, in bytes.
const maxDocument = 256 << 10

// Document returns the members of a JSON object, or the children of an XML document's root, for
// a call's Input or Output. It is for messages that have no Go type and are known to hold
// no secret. What is malformed or too long has no members. The result is never nil.
func Document(b []byte) map[string]any {
	var members map[string]any
	switch b = bytes.TrimSpace(b); {
	case len(b) == 0:
	case len(b) > maxDocument:
		members = map[string]any{"omitted": true, "originalSize": len(b)}
	case b[0] == '<':
		if root, ok := element(xml.NewDecoder(bytes.NewReader(b)), maxDepth).(map[string]any); ok {
			for _, children := range root {
				members, _ = children.(map[string]any)
			}
		}
	default:
		d := json.NewDecoder(bytes.NewReader(b))
		d.UseNumber()
		_ = d.Decode(&members) // the service has said what is wrong with it
	}
	named := make(map[string]any, len(members))
	for name, v := range members {
		named[lowerFirst(name)] = v
	}
	return named
}

// element reads up to the end of the current element. It returns its children, of which those with
// one name make a list, or else its text.
func element(d *xml.Decoder, depth int) any {
	var text strings.Builder
	children := map[string]any{}
	for depth > 0 {
		token, err := d.Token()
		if _, end := token.(xml.EndElement); end || err != nil {
			break
		}
		switch t := token.(type) {
		case xml.CharData:
			text.Write(t)
		case xml.StartElement:
			name, child := t.Name.Local, element(d, depth-1)
			switch have := children[name].(type) {
			case nil:
				children[name] = child
			case []any:
				children[name] = append(have, child)
			default:
				children[name] = []any{have, child}
			}
		}
	}
	if len(children) == 0 {
		return text.String()
	}
	return children
}
