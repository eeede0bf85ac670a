package fsm

import (
	"fmt"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

var _ store.Referrer = (*Machine)(nil)

// Refs implements [store.Referrer]. It names the file that a blob was written for, whose
// copies and snapshots may share it.
func (*Machine) Refs(row store.Row) (string, []store.Ref, error) {
	if row.Col != machine.ColBlob {
		return "", nil, nil
	}
	if len(row.Key) != len(machine.Ino(0).Key()) || len(row.Suffix) != len(store.BlobID{}) {
		return "", nil, store.Errorf(store.KindCorrupt, "decode blob row", "key %x, suffix %x", row.Key, row.Suffix)
	}
	var r blobRec
	err := machine.DecodeRow(row.Value, &r, "blob row")
	return fmt.Sprintf("inode %d", machine.InoOf(row.Key)), []store.Ref{{Blob: store.BlobID(row.Suffix), Len: r.len, CRC: r.crc}}, err
}
