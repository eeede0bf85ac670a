package bucket

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/objectapi/machine"
)

// Tags returns the tags of the bucket. They must not be changed.
func (b *Bucket) Tags() ([]machine.Pair, error) {
	tags, err := Setting[[]machine.Pair]{Field: FieldTags, Parse: decodeTags}.Of(b)
	if tags == nil {
		return nil, err
	}
	return *tags, nil
}

// EncodeTags returns the document of tags: each name and value with its uvarint length before it.
func EncodeTags(tags []machine.Pair) (doc []byte) {
	for _, t := range tags {
		doc = appendBytes(appendBytes(doc, []byte(t.Name)), []byte(t.Value))
	}
	return doc
}

func decodeTags(b []byte) (*[]machine.Pair, error) {
	var tags []machine.Pair
	for len(b) > 0 {
		name, rest, okName := cutBytes(b)
		value, rest, okValue := cutBytes(rest)
		if !okName || !okValue {
			return nil, corrupt(nil)
		}
		tags, b = append(tags, machine.Pair{Name: string(name), Value: string(value)}), rest
	}
	return &tags, nil
}

// ValidTagText reports whether s has least to most characters, all of them
// letters, digits, spaces or one of + - = . _ : / @.
func ValidTagText(s string, least, most int) bool {
	if n := utf8.RuneCountInString(s); n < least || n > most || !utf8.ValidString(s) {
		return false
	}
	for _, r := range s {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) && !unicode.Is(unicode.Zs, r) && !strings.ContainsRune("+-=._:/@", r) {
			return false
		}
	}
	return true
}
