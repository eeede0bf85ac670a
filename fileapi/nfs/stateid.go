package nfs

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/buildbarn/go-xdr/pkg/protocols/nfsv4"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/clients"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
)

// maxTested bounds the stateids of one TEST_STATEID.
const maxTested = 256

// The special stateids (RFC 8881, section 8.2.3).
var (
	anonymousState = nfsv4.Stateid4{}
	bypassState    = nfsv4.Stateid4{Seqid: math.MaxUint32, Other: [12]byte(bytes.Repeat([]byte{0xff}, 12))}
	currentState   = nfsv4.Stateid4{Seqid: 1}
	invalidState   = nfsv4.Stateid4{Seqid: math.MaxUint32}
)

// stateRef is what a stateid stands for. It leads to the row of the state without a filehandle.
//
// Format of the field other: u64 inode | u16 number of the client's lease | u16 number of the state.
type stateRef struct {
	ino   machine.Ino
	lease *clients.Lease
	id    machine.StateID
}

// setState makes a state the current one, and returns its stateid.
func setState(f *file, id machine.StateID) *nfsv4.Stateid4 {
	f.state = &nfsv4.Stateid4{Seqid: id.Seq}
	binary.BigEndian.PutUint64(f.state.Other[:], uint64(f.ino))
	binary.BigEndian.PutUint16(f.state.Other[8:], f.lease.Number)
	binary.BigEndian.PutUint16(f.state.Other[10:], id.Number)
	return f.state
}

func resolveState(ctx context.Context, c *compound, s nfsv4.Stateid4) (ref stateRef, err error) {
	if s == currentState && c.current != nil && c.current.state != nil {
		s = *c.current.state
	}
	ref.ino = machine.Ino(binary.BigEndian.Uint64(s.Other[:]))
	ref.id = machine.StateID{Number: binary.BigEndian.Uint16(s.Other[10:]), Seq: s.Seqid}
	if ref.id.Number == 0 || ref.ino < machine.Root {
		return ref, nfserr.BadStateID
	}
	ref.lease, err = c.session.client.Lease(ctx, binary.BigEndian.Uint16(s.Other[8:]))
	return ref, err
}

// fileState returns a state of the current file.
func fileState(ctx context.Context, c *compound, s nfsv4.Stateid4) (machine.StateID, error) {
	ref, err := resolveState(ctx, c, s)
	if err != nil {
		return ref.id, err
	}
	if ref.ino != c.current.ino || ref.lease.Export != c.current.export.Key {
		return ref.id, nfserr.BadStateID
	}
	c.current.useLease(ref.lease) // another node may have just replaced the cached one
	return ref.id, nil
}

// ioState is fileState for an operation that also works without a state.
func ioState(ctx context.Context, c *compound, s nfsv4.Stateid4) (machine.StateID, error) {
	if s == anonymousState || s == bypassState {
		return machine.StateID{}, nil
	}
	return fileState(ctx, c, s)
}

// stateFile returns a state with its file, for an operation that has no filehandle.
func stateFile(ctx context.Context, c *compound, s nfsv4.Stateid4) (*file, machine.StateID, error) {
	ref, err := resolveState(ctx, c, s)
	if err != nil {
		return nil, ref.id, err
	}
	f := forRelease(c, export.Handle{Key: ref.lease.Export, Ino: ref.ino}, nfserr.Access)
	f.useLease(ref.lease)
	return f, ref.id, nil
}

func testStateID(ctx context.Context, c *compound) error {
	var args nfsv4.TestStateid4args
	if !c.args.Get(&args) {
		return nfserr.BadXDR
	}
	if len(args.TsStateids) > maxTested {
		return nfserr.ReqTooBig
	}
	c.out.Uint32(uint32(len(args.TsStateids)))
	for _, s := range args.TsStateids {
		err := testState(ctx, c, s)
		if repeatable(err) {
			return err
		}
		status := nfserr.Of(err)
		if !slices.Contains([]nfserr.Status{nfserr.OK, nfserr.OldStateID, nfserr.Expired}, status) {
			status = nfserr.BadStateID
		}
		c.out.Uint32(uint32(status))
	}
	return nil
}

func testState(ctx context.Context, c *compound, s nfsv4.Stateid4) error {
	f, id, err := stateFile(ctx, c, s)
	if err != nil {
		return err
	}
	_, err = f.rows.NFSMap(ctx, &machine.AskNFSMap{Caller: f.who, State: id, Ino: f.ino})
	return checkLease(ctx, c, f, err)
}

func freeStateID(ctx context.Context, c *compound) error {
	var args nfsv4.FreeStateid4args
	if !c.args.Get(&args) {
		return nfserr.BadXDR
	}
	f, id, err := stateFile(ctx, c, args.FsaStateid)
	if err == nil {
		_, err = apply(ctx, c, f, &machine.NFS{Op: &machine.NFSRelease{Ino: f.ino, Unused: true}, State: id})
	}
	if errors.Is(err, nfserr.Expired) { // it has gone with its lease
		return nil
	}
	return err
}
