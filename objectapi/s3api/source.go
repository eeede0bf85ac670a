package s3api

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

// source walks the pieces of an object's bytes, asking the machine for further
// ones as it goes. It belongs to one goroutine.
type source struct {
	g *Gateway
	contents
	key  string
	obj  *machine.Object
	left []machine.Piece
	at   int // bytes of left[0] that were given out

	read capacity.Read // keeps the blobs of obj and left; nil: the caller keeps all blobs

	unlocked bool
	opener   *frame.Key // nil: the object is plain
}

// unlock opens the object's key; customer is the client's, or nil.
func (s *source) unlock(ctx context.Context, customer *sse.CustomerKey) error {
	o, err := s.g.keys.Open(ctx, s.b, s.key, s.obj.Encryption, customer)
	s.opener, s.unlocked = o.Key, err == nil
	return err
}

// openSource returns the object of key with the bytes in w, unless it is archived.
func (g *Gateway) openSource(ctx context.Context, in contents, key string, w machine.Window) (*source, error) {
	obj, err := in.objects.Get(ctx, in.ns, key, w)
	if err != nil {
		return nil, err
	}
	if err := g.admitRead(&in, key, &obj.Record); err != nil {
		return nil, err
	}
	return &source{g: g, contents: in, key: key, obj: obj, left: obj.Pieces}, nil
}

// next returns the next piece of at most most bytes, unless it is compressed and
// so can only be read whole; ok is false behind the last.
// A replacement of the object in the meantime is [store.KindConflict].
func (s *source) next(ctx context.Context, most int) (p machine.Piece, ok bool, err error) {
	if len(s.left) == 0 {
		if ok, err := s.more(ctx); !ok || err != nil {
			return p, false, err
		}
	}
	p = s.left[0]
	p.Off += s.at
	if p.Len -= s.at; p.Frame.Codec == frame.Raw {
		p.Len = min(p.Len, most)
	}
	if s.at += p.Len; s.at == s.left[0].Len {
		s.left, s.at = s.left[1:], 0
	}
	return p, true, nil
}

// more asks for the pieces behind those that were given.
func (s *source) more(ctx context.Context) (ok bool, err error) {
	end := s.obj.Off + s.obj.Len
	if s.obj.Next >= end {
		return false, nil
	}
	if s.read != nil {
		s.read.Widen()
		defer s.narrow(s.read)
	}
	o, err := s.objects.Get(ctx, s.ns, s.key, machine.Window{
		Off: s.obj.Next, Len: end - s.obj.Next, Version: s.obj.Version,
	})
	if err != nil {
		return false, err
	}
	s.obj.Next, s.left = o.Next, o.Pieces
	return len(s.left) > 0, nil
}

// narrow has a read, begun before the source was opened, keep only the blobs that the
// source needs: a slow client must not stop a full cluster from reclaiming the others.
func (s *source) narrow(read capacity.Read) {
	var blobs []store.BlobID
	for i := range s.left {
		if p := &s.left[i]; p.Data == nil {
			blobs = append(blobs, p.Ref.Blob)
		}
	}
	s.read = read
	read.Narrow(blobs)
}

// unread makes a piece, or the end of one, the next that is given out.
func (s *source) unread(p machine.Piece) {
	left := slices.Clone(s.left)
	if s.at > 0 {
		left[0].Off, left[0].Len = left[0].Off+s.at, left[0].Len-s.at
	}
	if len(left) > 0 && p.Data == nil && left[0].Ref == p.Ref && left[0].Place == p.Place && left[0].Off == p.Off+p.Len {
		p.Len, left = p.Len+left[0].Len, left[1:]
	}
	s.left, s.at = append([]machine.Piece{p}, left...), 0
}
