package machine

import "github.com/cairn-storage/cairn/store"

// References implements [store.Machine]. The places a blob may be referred from
// are the key's versions, the manifest rows that belong to them, and the part rows of
// the key: of uploads in progress, of objects made of parts, and of the dead
// that Drain has not reached. For an object of many parts that is a walk over
// all of them, about a microsecond a part, however many blobs are asked for.
func (m *Machine) References(rd store.Reader, key []byte, blobs []store.BlobID) ([]bool, error) {
	w := wanted{at: map[store.BlobID]int{}, named: make([]bool, len(blobs))}
	for i, b := range blobs {
		w.at[b] = i
	}
	if err := w.markVersions(rd, key); err != nil {
		return nil, err
	}
	if err := w.markParts(rd, key); err != nil {
		return nil, err
	}
	return w.named, w.markClaimed(rd, key)
}

// wanted are blobs that are looked for in rows.
type wanted struct {
	at    map[store.BlobID]int // those not found yet, by their place in named
	named []bool
}

func (w *wanted) mark(refs []store.Ref) {
	for _, r := range refs {
		if i, ok := w.at[r.Blob]; ok {
			w.named[i] = true
			delete(w.at, r.Blob)
		}
	}
}

// markParts looks through the parts of all uploads of key.
func (w *wanted) markParts(rd store.Reader, key []byte) (err error) {
	it, err := rd.Iter(colPart, key, keyAfter(key))
	if err != nil {
		return err
	}
	defer func() { err = closeIter(it, err) }()
	for len(w.at) > 0 && it.Next() {
		p, err := decodePartRec(it.Value())
		if err != nil {
			return err
		}
		w.mark(p.body.refs)
	}
	return nil
}

// markVersions looks through the versions of key.
func (w *wanted) markVersions(rd store.Reader, key []byte) (err error) {
	it, err := allVersions{rd}.Iter(colVersion, key, keyAfter(key))
	if err != nil {
		return err
	}
	defer func() { err = closeIter(it, err) }()
	for len(w.at) > 0 && it.Next() {
		r, err := decodeObjRec(it.Value())
		if err != nil {
			return err
		}
		b := &r.body
		if b.kind == bodyManifest {
			if b, err = loadManifest(rd, key, r.Version); err != nil {
				return err
			}
		}
		w.mark(b.refs)
	}
	return nil
}
