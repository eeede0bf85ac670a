package s3api

import (
	"context"
	"errors"
	"slices"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

// source walks the pieces of an object's bytes. It has only the first page of them until it is
// pinned. It belongs to one goroutine.
type source struct {
	g *Gateway
	contents
	key  string
	obj  *machine.Object
	left []machine.Piece
	at   int // bytes of left[0] that were given out

	// These are set by pin.
	read capacity.Read
	list *pieceList
	page int // of list, that left is the rest of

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
func (s *source) next(most int) (p machine.Piece, ok bool, err error) {
	if len(s.left) == 0 {
		if ok, err := s.more(); !ok || err != nil {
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

// pin makes the source independent of the object's rows, so that it can be read to its end whatever
// happens to the object. read was begun before the source was opened. From now on it keeps only the
// blobs that the source needs: a slow client must not stop a full cluster from reclaiming the others.
// If the object was replaced before all its pieces were listed, the error is errCollected.
func (s *source) pin(ctx context.Context, read capacity.Read) error {
	s.read, s.list = read, newPieceList(s.g.lists, s.obj)
	for next, end := s.obj.Next, s.obj.Off+s.obj.Len; next < end; {
		o, err := s.objects.Get(ctx, s.ns, s.key, machine.Window{Off: next, Len: end - next, Version: s.obj.Version})
		switch {
		case store.Is(err, store.KindNotFound) || store.Is(err, store.KindConflict):
			return errors.Join(errCollected, err)
		case err != nil:
			return err
		case o.Next <= next:
			return store.Errorf(store.KindCorrupt, "get object", "%d bytes are missing", end-next)
		}
		if err := s.list.add(next, o.Pieces); err != nil {
			return err
		}
		next = o.Next
	}
	s.narrow()
	return nil
}

// unpin frees what pin has taken, also if that failed. The caller ends the read.
func (s *source) unpin() { s.list.close() }

// narrow has the read keep the blobs from the current page on, if the list has their ids.
func (s *source) narrow() {
	if blobs, known := s.list.blobsFrom(s.page); known {
		s.read.Narrow(blobs)
		s.read.Narrow(nil) // a read keeps those of its last two calls, and no earlier piece is in flight
	}
}

// more turns to the next page of pieces.
func (s *source) more() (ok bool, err error) {
	if s.list == nil || s.page == len(s.list.pages) {
		return false, nil
	}
	s.page++
	s.narrow()
	s.left, err = s.list.page(s.page)
	return len(s.left) > 0, err
}

// slice returns a source of n bytes of a pinned one, from off on. It may be called concurrently.
func (s *source) slice(off, n int64) (*source, error) {
	pieces, err := s.list.between(off, off+n)
	return &source{g: s.g, contents: s.contents, key: s.key, obj: s.obj, left: pieces, unlocked: s.unlocked, opener: s.opener}, err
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
