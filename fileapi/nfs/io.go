package nfs

import (
	"context"
	"errors"

	"github.com/buildbarn/go-xdr/pkg/protocols/nfsv4"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/content"
	"github.com/cairn-storage/cairn/fileapi/nfs/fattr"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/store"
)

// writeVerifier never changes, because no restart loses a write that was acknowledged.
var writeVerifier = [8]byte{'c', 'a', 'i', 'r', 'n'}

// writeHeader is the size of the arguments of WRITE before its data.
const writeHeader = 32

func read(ctx context.Context, c *compound) error {
	var args nfsv4.Read4args
	if !c.args.Get(&args) {
		return nfserr.BadXDR
	}
	f := c.current
	state, err := ioState(ctx, c, args.Stateid)
	if err != nil {
		return err
	}
	count := int(min(args.Count, fattr.MaxIO))
	if err := paceRead(ctx, c, count); err != nil {
		return err
	}
	room, err := c.reserve(ctx, count)
	if err != nil {
		return err
	}
	q := machine.AskNFSMap{Caller: f.who, State: state, Ino: f.ino}
	data, eof, err := c.reader.Read(ctx, f.export.Key.FS, q, machine.Stretch{Off: min(args.Offset, machine.MaxSize), Len: uint64(room)})
	if err != nil {
		return checkLease(ctx, c, f, err)
	}
	c.call.Defer(data.Release)
	c.out.Bool(eof)
	c.out.Splice(data.Parts()...)
	countRead(c, data.Len())
	return nil
}

// write commits the data before it replies, however stable the client wants it.
func write(ctx context.Context, c *compound) error {
	var id nfsv4.Stateid4
	c.args.Get(&id)
	offset, _, data := c.args.Uint64(), c.args.Uint32(), c.args.Opaque()
	if c.args.Bad {
		return nfserr.BadXDR
	}
	f := c.current
	state, err := ioState(ctx, c, id)
	if err != nil {
		return err
	}
	x, err := stage(ctx, c, offset, data)
	out, err := applyUnless(ctx, c, f, &machine.NFS{Op: x, State: state}, err)
	if err != nil {
		return writeFailed(ctx, c, x, err)
	}
	for _, chunk := range out.Compact {
		c.compactor.Soon(chunkOf(f, chunk), f.who.Session)
	}
	f.attr = &out.Attr
	c.out.Put(&nfsv4.Write4resok{Count: uint32(len(data)), Committed: nfsv4.FILE_SYNC4, Writeverf: writeVerifier})
	countWrite(c, len(data))
	return nil
}

// stage returns the command of a WRITE. All attempts at it share one blob.
func stage(ctx context.Context, c *compound, offset uint64, data []byte) (*machine.Write, error) {
	if c.op.staged != nil {
		return c.op.staged, nil
	}
	f := c.current
	x := &machine.Write{Ino: f.ino}
	if err := c.guard.Store(ctx, f.export.Mount); err != nil {
		return x, err
	}
	if err := content.Stage(ctx, c.cfg.Store, f.rows, x, offset, data); err != nil {
		return x, err
	}
	c.op.staged = x
	return x, nil
}

// writeFailed frees the blob of a rejected write. If the client will try again, it makes room for the extent.
func writeFailed(ctx context.Context, c *compound, x *machine.Write, err error) error {
	f := c.current
	if len(x.Blobs) > 0 && !nfserr.Transient(err) {
		_ = f.rows.Discard(ctx, f.ino, x.Blobs...) // else the orphan scan finds it
	}
	if !errors.Is(err, nfserr.Delay) {
		return err
	}
	for _, s := range x.Slices {
		for chunk := s.Off / machine.ChunkSize; chunk*machine.ChunkSize < s.Off+uint64(s.Len); chunk++ {
			failed := c.compactor.Now(ctx, chunkOf(f, uint32(chunk)), f.who.Session)
			if store.Is(failed, store.KindNoSpace) {
				return failed
			}
		}
	}
	return err
}

func chunkOf(f *file, number uint32) content.Chunk {
	return content.Chunk{FS: f.export.Key.FS, Place: machine.Place{Ino: f.ino, Chunk: number}}
}

func commit(ctx context.Context, c *compound) error {
	if !c.args.Get(&nfsv4.Commit4args{}) {
		return nfserr.BadXDR
	}
	_, err := c.current.expect(ctx, machine.TypeFile)
	c.out.Put(&nfsv4.Commit4resok{Writeverf: writeVerifier})
	return err
}
