package bucket

import "github.com/cairn-storage/cairn/objectapi/machine"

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
