package lifecycle

import (
	"context"
	"encoding/binary"
	"errors"

	"github.com/cairn-storage/cairn/objectapi/bucket"
)

// marks are what the cluster notes of a bucket, so that buckets without such work are
// never looked into. They are set before what they tell of is written, and stay.
//
// Format 1: u8 format | u8 tiered | u8 restores | u64 asked, big-endian.
type marks struct {
	Tiered   bool   // it has had an object in INTELLIGENT_TIERING
	Restores bool   // it has had a restore
	Asked    uint64 // how often an operator has asked for a pass
}

const marksFormat = 1

var marksSetting = bucket.Setting[marks]{Field: bucket.FieldTiered, Parse: func(doc []byte) (*marks, error) {
	m := &marks{}
	if n, err := binary.Decode(doc[1:], binary.BigEndian, m); doc[0] != marksFormat || err != nil || n != len(doc)-1 {
		return nil, errors.New("the saved lifecycle progress has an unknown format")
	}
	return m, nil
}}

func marksOf(b *bucket.Bucket) (marks, error) {
	m, err := marksSetting.Of(b)
	if m == nil {
		return marks{}, err
	}
	return *m, nil
}

// mark changes the marks of a bucket, unless that changes nothing, and returns the bucket as it
// is then.
func (w *Worker) mark(ctx context.Context, b *bucket.Bucket, change func(*marks)) (*bucket.Bucket, error) {
	had, err := marksOf(b)
	want := had
	if change(&want); err != nil || want == had {
		return b, err
	}
	return w.Buckets.Update(ctx, b, func(now *bucket.Bucket, docs *bucket.Docs) error {
		m, err := marksOf(now)
		if err != nil {
			return err
		}
		change(&m)
		docs[marksSetting.Field], err = binary.Append([]byte{marksFormat}, binary.BigEndian, m)
		return err
	})
}

// ExpectTiered is to be called before an object in INTELLIGENT_TIERING is written to a bucket.
// It costs nothing but the first time.
func (w *Worker) ExpectTiered(ctx context.Context, b *bucket.Bucket) error {
	_, err := w.mark(ctx, b, func(m *marks) { m.Tiered = true })
	return err
}
