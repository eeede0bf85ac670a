package fabric

import (
	"context"
	"crypto/tls"
	"net"
	"slices"

	"google.golang.org/grpc/credentials"

	"github.com/cairn-storage/cairn/store"
)

// dispatcher is the server's handshake. It takes streams away from gRPC.
type dispatcher struct {
	credentials.TransportCredentials
	noStreams credentials.TransportCredentials
	fabric    *GRPC
}

func newDispatcher(f *GRPC) dispatcher {
	cfg := offerStreams(f.tls)
	if forClient := cfg.GetConfigForClient; forClient != nil {
		cfg.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			c, err := forClient(hello)
			if c == nil {
				return nil, err
			}
			return offerStreams(c), err
		}
	}
	return dispatcher{newPackedTLS(cfg), newPackedTLS(f.tls), f}
}

// offerStreams returns a copy of cfg that prefers a stream to HTTP/2.
func offerStreams(cfg *tls.Config) *tls.Config {
	cfg = cfg.Clone()
	cfg.NextProtos = slices.Concat([]string{streamProtocol}, cfg.NextProtos)
	return cfg
}

func (d dispatcher) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	if _, borrowed := raw.(*borrowedConn); borrowed {
		return d.noStreams.ServerHandshake(raw)
	}
	conn, info, err := d.TransportCredentials.ServerHandshake(raw)
	if err != nil || info.(connInfo).State.NegotiatedProtocol != streamProtocol {
		return conn, info, err
	}
	go d.fabric.serveStream(&stream{conn: conn.(*packedConn)}, info.(connInfo))
	return nil, nil, credentials.ErrConnDispatched
}

func (d dispatcher) Clone() credentials.TransportCredentials {
	return dispatcher{d.TransportCredentials.Clone(), d.noStreams.Clone(), d.fabric}
}

// serveStream answers a member's calls until the stream breaks or the fabric is closed.
func (f *GRPC) serveStream(s *stream, info connInfo) {
	defer s.close()
	defer context.AfterFunc(f.life, s.close)()
	from, member := info.caller()
	for member && s.await() == nil && f.answer(s, from) == nil {
	}
}

func (f *GRPC) answer(s *stream, from Peer) error {
	h, req, err := s.receive()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(f.life, h.timeout)
	defer cancel()
	reply, err := f.serve(ctx, from, h.method, req)
	defer req.Release() // the reply may point into it
	if f.life.Err() != nil {
		reply.Release()
		return f.life.Err() // the caller must not mistake this for its own cancellation
	}
	if err != nil {
		return s.send(streamHeader{status: statusError, method: h.method}, &Message{Head: store.AppendError(nil, err)})
	}
	defer reply.Release()
	return s.send(streamHeader{method: h.method}, reply)
}
