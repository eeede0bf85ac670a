package table

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/internal/tally"
	"github.com/cairn-storage/cairn/store"
)

// Addition adds samples to a row whose value is an encoded tally, or makes it. Additions commute,
// so their writers need no conditions.
type Addition struct {
	Key []byte
	tally.Tally
}

// appendAdditions appends nothing if there are none.
func appendAdditions(b []byte, all []Addition) []byte {
	if len(all) > 0 {
		b = binary.AppendUvarint(b, uint64(len(all)))
	}
	for _, a := range all {
		b = appendBytes(appendBytes(b, a.Key), a.Encode())
	}
	return b
}

func (d *decoder) additions() (all []Addition) {
	if len(d.b) == 0 {
		return nil
	}
	for _, r := range d.rows() {
		t, ok := tally.Decode(r.Value)
		if !ok {
			d.fail()
		}
		all = append(all, Addition{r.Key, t})
	}
	return all
}

func (a Addition) apply(tx store.Txn, partition []byte) error {
	row, ok, err := tx.Get(column, partition, a.Key)
	if err == nil && ok {
		row, err = valueOf(row)
	}
	if err != nil {
		return err
	}
	var sum tally.Tally
	if ok {
		if sum, ok = tally.Decode(row); !ok {
			return store.Errorf(store.KindInvalid, "write table", "row %q is no tally", a.Key)
		}
	}
	sum.Add(a.Tally)
	tx.Put(column, partition, a.Key, append([]byte{format}, sum.Encode()...))
	return nil
}
