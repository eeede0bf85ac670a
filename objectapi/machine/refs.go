package machine

import (
	"bytes"
	"fmt"

	"github.com/cairn-storage/cairn/store"
)

var _ store.Referrer = (*Machine)(nil)

// Refs implements [store.Referrer].
func (*Machine) Refs(row store.Row) (string, []store.Ref, error) {
	refs, err := refsOfRow(row)
	if row.Col == colPart { // which does not tell whether its upload was completed
		return fmt.Sprintf("key %q, or an upload to it", row.Key), refs, err
	}
	return fmt.Sprintf("key %q", row.Key), refs, err
}

func refsOfRow(row store.Row) ([]store.Ref, error) {
	switch row.Col {
	case colHead, colVersion:
		r, err := decodeObjRec(row.Value)
		if err != nil {
			return nil, err
		}
		return r.body.refs, nil
	case colPart:
		r, err := decodePartRec(row.Value)
		if err != nil {
			return nil, err
		}
		return r.body.refs, nil
	case colManifest:
		// A manifest is page 0. That of a part index begins with offset 0, where a
		// manifest has its count.
		page0 := bytes.HasSuffix(row.Suffix, []byte{0, 0})
		if page0 && !bytes.HasPrefix(row.Value, []byte{formatV1, 8: 0}) {
			b, err := decodeManifest(row.Value)
			return b.refs, err
		}
	}
	return nil, nil
}
