package policy

import (
	"encoding/json"
	"fmt"
	"slices"
)

// Unordered returns a text that is equal for JSON documents that differ only in spacing and in the
// order of their lists and fields. MinIO writes a policy in another order each time.
func Unordered(doc []byte) string {
	var v any
	if json.Unmarshal(doc, &v) != nil {
		return string(doc)
	}
	return unordered(v)
}

func unordered(v any) string {
	var parts []string
	switch v := v.(type) {
	case []any:
		for _, element := range v {
			parts = append(parts, unordered(element))
		}
	case map[string]any:
		for name, field := range v {
			parts = append(parts, fmt.Sprintf("%q:%s", name, unordered(field)))
		}
	default:
		return fmt.Sprintf("%#v", v)
	}
	slices.Sort(parts)
	return fmt.Sprint(parts)
}
