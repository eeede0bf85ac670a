package journal

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/journal/holder"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// maxLogs bounds a page of logs.
const maxLogs = 10_000

// request is one that names a holder.
type request interface {
	proto.Message
	GetDisk() uint32
}

// open decodes a request and finds its holder.
func (s *Server) open(req *fabric.Message, m request) (*holder.Holder, error) {
	if err := proto.Unmarshal(req.Head, m); err != nil {
		return nil, store.Errorf(store.KindInvalid, "journal call", "%w", err)
	}
	return s.holder(m.GetDisk())
}

func encode(m proto.Message) (*fabric.Message, error) {
	head, err := proto.Marshal(m)
	return &fabric.Message{Head: head}, err
}

func logOf(m interface {
	GetNs() uint64
	GetNum() uint32
}) store.Log {
	return store.Log{NS: store.NS(m.GetNs()), Num: m.GetNum()}
}

// append runs the appends of several logs, and answers with an error for each if
// any has one.
func (s *Server) append(ctx context.Context, _ fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
	var r pb.AppendJournalRequest
	h, err := s.open(req, &r)
	if err != nil {
		return nil, err
	}
	var reply pb.AppendJournalReply
	body := req.Body
	for i, x := range r.Appends {
		b := holder.Batch{LSN: x.Lsn, Count: int(x.Count), Table: x.Table}
		b.Body, body = holder.Cut(body, int(x.Body))
		if err := h.Append(ctx, store.Segment{Log: logOf(x), Number: x.Segment, Start: x.Start}, x.Epoch, b); err != nil {
			if reply.Errors == nil {
				reply.Errors = make([][]byte, len(r.Appends))
			}
			reply.Errors[i] = store.AppendError(nil, err)
		}
	}
	return encode(&reply)
}

func (s *Server) sync(ctx context.Context, _ fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
	h, err := s.open(req, &pb.SyncJournalRequest{})
	if err != nil {
		return nil, err
	}
	if err := h.Sync(ctx); err != nil {
		return nil, err
	}
	return encode(&pb.SyncJournalReply{Life: h.Life()})
}

func (s *Server) fence(ctx context.Context, _ fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
	var r pb.FenceJournalRequest
	h, err := s.open(req, &r)
	if err != nil {
		return nil, err
	}
	held, err := h.Fence(ctx, logOf(&r), r.Epoch)
	if err != nil {
		return nil, err
	}
	var reply pb.FenceJournalReply
	for _, x := range held {
		reply.Segments = append(reply.Segments, &pb.HeldSegment{Number: x.Number, Start: x.Start, Last: x.Last, Whole: x.Whole})
	}
	return encode(&reply)
}

// read answers with bodies in buffers of the arena, which the fabric frees once
// they are sent.
func (s *Server) read(ctx context.Context, _ fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
	var r pb.ReadJournalRequest
	h, err := s.open(req, &r)
	if err != nil {
		return nil, err
	}
	b, free, err := h.Read(ctx, logOf(&r), r.Segment, r.From, int(r.Max))
	if err != nil {
		return nil, err
	}
	reply, err := encode(&pb.ReadJournalReply{Count: uint32(b.Count), Table: b.Table})
	reply.Body, reply.OnFree = b.Body, free
	return reply, err
}

func (s *Server) drop(ctx context.Context, _ fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
	var r pb.DropJournalRequest
	h, err := s.open(req, &r)
	if err != nil {
		return nil, err
	}
	return &fabric.Message{}, h.Drop(ctx, logOf(&r), r.Last)
}

func (s *Server) logs(_ context.Context, _ fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
	var r pb.ListJournalsRequest
	h, err := s.open(req, &r)
	if err != nil {
		return nil, err
	}
	var reply pb.ListJournalsReply
	for _, l := range h.Logs(logOf(&r), int(min(r.Max, maxLogs))) {
		reply.Ns, reply.Num = append(reply.Ns, uint64(l.NS)), append(reply.Num, l.Num)
	}
	return encode(&reply)
}
