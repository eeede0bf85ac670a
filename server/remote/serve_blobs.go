package remote

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/qos"
	"github.com/cairn-storage/cairn/fileapi/traffic"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
)

// put stores a payload, which is read into the memory that it is encoded in.
func (s *Server) put(ctx context.Context, c *call, v *session) error {
	const op = "put blob"
	var q pb.RemotePut
	if err := c.head(&q); err != nil {
		return err
	}
	n := c.left
	if n < 1 || n > store.MaxBlob || q.Class > uint32(store.ClassArchive) {
		return store.Errorf(store.KindInvalid, op, "payload of %d bytes, class %d", n, q.Class)
	}
	if err := s.guard.Store(ctx, &v.Mount); err != nil {
		return err
	}
	ctx, end, err := s.pace(ctx, c, v, qos.Metered(n, qos.Writes), n <= protocol.SmallCall)
	if err != nil {
		return err
	}
	defer end()
	claim := s.uploads.Claim(c.w)
	defer claim.Release()
	var buffer []byte
	defer func() {
		if buffer != nil {
			s.cfg.Store.FreeBuffer(buffer)
		}
	}()
	b, err := c.receive(ctx, claim, n, func() []byte {
		buffer = s.cfg.Store.Buffer(int(n))
		return buffer
	})
	if err != nil {
		return err
	}
	s.metrics.received.Add(float64(n))
	var placed store.Placed
	c.whileWaiting(ctx, protocol.StatusWaiting, aliveEvery, func(ctx context.Context) {
		placed, err = s.cfg.Store.Put(ctx, store.Owner{NS: v.FS, Key: q.Key}, store.Class(q.Class), b)
	})
	if err != nil {
		return err
	}
	s.Traffic.Add(v.FS, v.Filesystem, traffic.Write, int(n))
	s.owners.known.Put(placed.Blob, holding{v.FS, placed.Len})
	s.guard.Stored(&v.Mount, placed.Blob)
	placed.Proof = s.seals.prove(v.FS, &placed)
	return c.reply(protocol.ReceiptToWire(&placed))
}

// get answers with bytes of a blob. Whose it is, is found out meanwhile.
func (s *Server) get(ctx context.Context, c *call, v *session) error {
	const op = "get blob"
	var q pb.RemoteGet
	if err := c.head(&q); err != nil {
		return err
	}
	ref, err := protocol.RefFromWire(q.Blob, q.Len, q.Crc)
	if err != nil {
		return err
	}
	if q.N < 1 || uint64(q.Off)+uint64(q.N) > uint64(ref.Len) {
		return store.Errorf(store.KindInvalid, op, "%s: bytes %d+%d of %d", ref.Blob, q.Off, q.N, ref.Len)
	}
	if err := s.guard.Read(&v.Mount, ref.Blob); err != nil {
		return err
	}
	ctx, end, err := s.pace(ctx, c, v, qos.Metered(int64(q.N), qos.Reads), q.N <= protocol.SmallCall)
	if err != nil {
		return err
	}
	defer end()
	if err := s.downloads.Acquire(ctx, int64(q.N)); err != nil {
		return busy(err)
	}
	defer s.downloads.Release(int64(q.N))
	if _, err := s.review(ctx, c); err != nil {
		return err
	}
	allowed := make(chan error, 1)
	if owner, ok := s.owners.known.Get(ref.Blob); ok && owner.allows(ref, v.FS) {
		allowed <- nil
	} else {
		go func() { allowed <- s.owners.check(ctx, ref, v.FS) }()
	}
	b, err := s.cfg.Store.Get(ctx, ref, int(q.Off), int(q.N))
	if b != nil {
		defer b.Release()
	}
	if denied := <-allowed; denied != nil {
		return denied
	}
	if err != nil {
		return err
	}
	crc, known := b.KnownCRC()
	if !known {
		crc = protocol.Sum(b.Parts()...)
	}
	err = c.reply(&pb.RemoteBytes{Crc: crc}, b.Parts()...)
	if err == nil {
		s.metrics.sent.Add(float64(q.N))
		s.Traffic.Add(v.FS, v.Filesystem, traffic.Read, int(q.N))
	}
	return err
}

// name answers with the filesystem's entry in the registry. In the place of its settings, which
// are not the client's business, is what the client was granted.
func (s *Server) name(ctx context.Context, c *call, v *session) error {
	var q pb.RemoteName
	if err := c.head(&q); err != nil {
		return err
	}
	read := s.cfg.Store.Lookup
	if q.Linear {
		read = s.cfg.Store.ReadName
	}
	n, err := read(ctx, store.NameFilesystem, v.Filesystem)
	if err != nil {
		return err
	}
	if store.MakeNS(store.KindFile, n.ID) != v.FS { // another one has the name now
		return &store.Error{Op: "read name", Kind: store.KindNotFound, Resource: v.Filesystem}
	}
	n.Attrs = v.Encode()
	return c.reply(root.RowOfName(n))
}

// reading keeps blobs for a read of the client, until it has been silent for long.
func (s *Server) reading(_ context.Context, c *call, v *session) error {
	var q pb.RemoteReading
	if err := c.head(&q); err != nil {
		return err
	}
	ago := min(max(time.Duration(q.AgoMs)*time.Millisecond, 0), maxReading)
	s.readings.hold(v.Client, s.cfg.Store.ReadingSince(ago))
	return c.reply(&pb.RemoteDone{})
}

// standbys answers with nodes at which the client can go on if this one dies.
func (s *Server) standbys(ctx context.Context, c *call, _ *session) error {
	var reply pb.RemoteStandbys
	if s.cfg.Standbys != nil {
		reply.Addresses = s.cfg.Standbys(ctx)
	}
	return c.reply(&reply)
}
