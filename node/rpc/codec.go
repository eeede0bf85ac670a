package rpc

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/fabric"
	pb "github.com/cairn-storage/cairn/proto"
)

// Bulk is a message with data that passes to and from the fabric without a copy.
type Bulk[M any] struct {
	Head M
	Body [][]byte
	Free func() // gives the body's memory back; may be nil
}

// BodyLen returns the number of bytes in the body.
func (b Bulk[M]) BodyLen() int { return (&fabric.Message{Body: b.Body}).BodyLen() }

// Release ends the use of the body.
func (b Bulk[M]) Release() {
	if b.Free != nil {
		b.Free()
	}
}

// codec converts between a value and a frame. proto/call.proto describes the layouts.
type codec[T any] struct {
	encode    func(T) (*fabric.Message, error)
	decode    func(*fabric.Message) (T, error)
	keepsBody bool // a decoded value refers to the frame's body
}

var emptyCodec = codec[*pb.Empty]{
	encode: func(*pb.Empty) (*fabric.Message, error) { return &fabric.Message{}, nil },
	decode: func(*fabric.Message) (*pb.Empty, error) { return nil, nil },
}

var bytesCodec = codec[[]byte]{
	encode: func(b []byte) (*fabric.Message, error) { return &fabric.Message{Head: b}, nil },
	decode: func(frame *fabric.Message) ([]byte, error) { return frame.Head, nil },
}

var frameCodec = codec[*fabric.Message]{
	encode:    func(frame *fabric.Message) (*fabric.Message, error) { return frame, nil },
	decode:    func(frame *fabric.Message) (*fabric.Message, error) { return frame, nil },
	keepsBody: true,
}

func protoCodec[M proto.Message]() codec[M] {
	var zero M
	messageType := zero.ProtoReflect().Type()
	return codec[M]{
		encode: func(m M) (*fabric.Message, error) {
			head, err := proto.Marshal(m)
			return &fabric.Message{Head: head}, err
		},
		decode: func(frame *fabric.Message) (M, error) {
			m := messageType.New().Interface()
			return m.(M), proto.Unmarshal(frame.Head, m)
		},
	}
}

// withBulk adds a body to the frames of a codec that fills only the head.
func withBulk[M any](head codec[M]) codec[Bulk[M]] {
	return codec[Bulk[M]]{
		encode: func(b Bulk[M]) (*fabric.Message, error) {
			frame, err := head.encode(b.Head)
			if err != nil {
				b.Release()
				return nil, err
			}
			frame.Body = b.Body
			frame.OnFree = b.Free
			return frame, nil
		},
		decode: func(frame *fabric.Message) (Bulk[M], error) {
			m, err := head.decode(frame)
			return Bulk[M]{Head: m, Body: frame.Body, Free: frame.Release}, err
		},
		keepsBody: true,
	}
}

// inBody sends the head of a codec's frames as the body.
func inBody[M any](head codec[M]) codec[M] {
	return codec[M]{
		encode: func(m M) (*fabric.Message, error) {
			frame, err := head.encode(m)
			if err != nil {
				return nil, err
			}
			return &fabric.Message{Body: [][]byte{frame.Head}}, nil
		},
		decode: func(frame *fabric.Message) (M, error) {
			return head.decode(&fabric.Message{Head: slices.Concat(frame.Body...)})
		},
	}
}
