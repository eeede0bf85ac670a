package nbd

import "net"

// ServeAttached serves an export on a connection that starts in the transmission phase, with
// simple replies, as the socket of a Linux NBD device does. It returns when the connection is
// closed: nil if the client disconnected properly. It does not call [Export.Detach].
func ServeAttached(conn net.Conn, export Export) error {
	cfg := Config{}
	cfg.setDefaults()
	s := newServer(cfg)
	c := s.register(conn)
	defer s.forget(c)
	defer c.cut(errClosed)
	a, err := (&negotiation{connection: c}).attachment(export, export.Info(), "")
	if err != nil {
		return err
	}
	return newSession(c, conn, a).run()
}
