package clients

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"net/netip"
	"slices"

	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/store"
)

// The table has one partition, so that a change of several records is atomic:
//
//	'c' | id                                    a Record
//	'o' | address | hash of owner | confirmed   the key of its record
//
// A client is known by its address as well as by the owner that it claims. Linux derives the owner from
// its hostname, so otherwise cloned hosts would evict each other, and any host could evict another.
const (
	tableName = "nfs-clients"
	partition = table.Essential // a client has to mount before it can delete
)

func recordKey(id ID) []byte { return binary.BigEndian.AppendUint64([]byte{'c'}, uint64(id)) }

func addressPrefix(address netip.Addr) []byte {
	ip := address.As16()
	return append([]byte{'o'}, ip[:]...)
}

func ownerKey(address netip.Addr, owner []byte) []byte {
	sum := sha256.Sum256(owner)
	return append(addressPrefix(address), sum[:16]...)
}

func indexKey(owner []byte, confirmed bool) []byte {
	if confirmed {
		return slices.Concat(owner, []byte{1})
	}
	return slices.Concat(owner, []byte{0})
}

// txn reads records and collects changes. It commits only if nothing that it has read was changed.
type txn struct {
	table *table.Table
	batch table.Batch
}

// transact runs f, and again while its changes lose a race.
func transact(ctx context.Context, t *table.Table, f func(*txn) error) error {
	return table.Retry(ctx, func() error {
		tx := &txn{table: t}
		if err := f(tx); err != nil || len(tx.batch.Put)+len(tx.batch.Delete) == 0 {
			return err
		}
		return t.Write(ctx, partition, tx.batch)
	})
}

func (tx *txn) get(ctx context.Context, key []byte) ([]byte, error) {
	value, err := tx.table.Get(ctx, partition, key)
	tx.batch.If = append(tx.batch.If, table.Row{Key: key, Value: value})
	return value, err
}

// byID returns a record, or [nfserr.StaleClientID].
func (tx *txn) byID(ctx context.Context, id ID) (*Record, error) {
	row, err := tx.get(ctx, recordKey(id))
	if err != nil {
		return nil, err
	}
	if row == nil {
		return nil, nfserr.StaleClientID
	}
	return decodeRecord(row)
}

// byOwner returns an owner's confirmed or unconfirmed record, or nil.
func (tx *txn) byOwner(ctx context.Context, owner []byte, confirmed bool) (*Record, error) {
	key, err := tx.get(ctx, indexKey(owner, confirmed))
	if err != nil || key == nil {
		return nil, err
	}
	row, err := tx.get(ctx, key)
	if err != nil {
		return nil, err
	}
	if row == nil {
		return nil, store.Errorf(store.KindConflict, "read NFS client", "it was removed meanwhile")
	}
	return decodeRecord(row)
}

// put stores a record, if it has changed.
func (tx *txn) put(r *Record) {
	if row := r.encode(); !bytes.Equal(row, r.row) {
		key := recordKey(r.ID)
		tx.batch.Put = append(tx.batch.Put, table.Row{Key: key, Value: row}, table.Row{Key: indexKey(r.owner, r.Confirmed), Value: key})
	}
}

// remove deletes a record, which may be nil. Removals take effect before puts.
func (tx *txn) remove(r *Record) {
	if r != nil {
		tx.batch.Delete = append(tx.batch.Delete, recordKey(r.ID), indexKey(r.owner, r.Confirmed))
	}
}
