package localuser

import (
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/localuser/localusertest"
	"github.com/cairn-storage/cairn/store"
)

// connect returns both ends of a connection to a host, whose listener is bound to listenOn.
func connect(t *testing.T, d *net.Dialer, listenOn, host string) (client *net.TCPConn, server net.Conn) {
	l, err := net.Listen("tcp", net.JoinHostPort(listenOn, "0"))
	if err != nil {
		t.Skip(err) // without IPv6
	}
	defer l.Close()
	_, port, err := net.SplitHostPort(l.Addr().String())
	require.NoError(t, err)
	conn, err := d.Dial("tcp", net.JoinHostPort(host, port))
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	server, err = l.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { server.Close() })
	return conn.(*net.TCPConn), server
}

func TestOwnUserIsAdmitted(t *testing.T) {
	client, server := connect(t, &net.Dialer{}, "127.0.0.1", "127.0.0.1")
	require.NoError(t, Users{}.Admit(server))
	require.NoError(t, client.CloseWrite())
	require.NoError(t, Users{}.Admit(server), "a client may stop sending and wait for the response")
}

func TestOtherUserMustBeListed(t *testing.T) {
	for name, c := range map[string]struct{ listenOn, host, source string }{
		"IPv4":           {"127.0.0.1", "127.0.0.1", ""},
		"IPv6":           {"::1", "::1", ""},
		"all interfaces": {"", "127.0.0.1", ""},
		"another source": {"127.0.0.1", "127.0.0.1", "127.0.0.7"},
	} {
		t.Run(name, func(t *testing.T) {
			d := localusertest.Dialer(t, 4242)
			d.LocalAddr = &net.TCPAddr{IP: net.ParseIP(c.source)}
			_, server := connect(t, d, c.listenOn, c.host)
			err := Users{4243}.Admit(server)
			require.Equal(t, store.KindDenied, store.KindOf(err))
			require.ErrorContains(t, err, "local user 4242")
			require.NoError(t, Users{4243, 4242}.Admit(server))
		})
	}
}

// The kernel reports root as the owner of what remains of a closed socket, and a listener in place
// of a socket that is gone.
func TestClosedSocketIsRefused(t *testing.T) {
	for _, linger := range []int{-1, 0} {
		client, server := connect(t, &net.Dialer{}, "127.0.0.1", "127.0.0.1")
		require.NoError(t, client.SetLinger(linger))
		require.NoError(t, client.Close())
		_, _ = io.ReadAll(server) // until the close or the reset has arrived
		if linger == 0 {
			l, err := net.Listen("tcp", client.LocalAddr().String())
			require.NoError(t, err)
			defer l.Close()
		}
		require.ErrorContains(t, Users{}.Admit(server), "cannot tell which local user")
	}
}

func TestLaterConnectionFromTheSamePortDoesNotCount(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	first, err := net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr))
	require.NoError(t, err)
	server, err := l.Accept()
	require.NoError(t, err)
	defer server.Close()
	require.NoError(t, first.SetLinger(0))
	require.NoError(t, first.Close())
	second, err := net.DialTCP("tcp", first.LocalAddr().(*net.TCPAddr), l.Addr().(*net.TCPAddr))
	require.NoError(t, err)
	defer second.Close()
	require.ErrorContains(t, Users{}.Admit(server), "cannot tell which local user")
}

// addressed is a connection of which the kernel knows nothing.
type addressed struct {
	net.Conn
	local, remote net.IP
}

func (c addressed) LocalAddr() net.Addr  { return &net.TCPAddr{IP: c.local, Port: 1} }
func (c addressed) RemoteAddr() net.Addr { return &net.TCPAddr{IP: c.remote, Port: 2} }

func TestUnknownSocketMustBeOfAnotherHost(t *testing.T) {
	here, there := net.ParseIP("2001:db8::1"), net.ParseIP("2001:db8::2")
	require.NoError(t, Users{}.Admit(addressed{local: here, remote: there}))
	require.Error(t, Users{}.Admit(addressed{local: net.IPv6loopback, remote: there}))
	own, err := net.InterfaceAddrs()
	require.NoError(t, err)
	for _, a := range own {
		require.Error(t, Users{}.Admit(addressed{local: here, remote: a.(*net.IPNet).IP}), a)
	}
}

func TestParse(t *testing.T) {
	users, err := Parse([]string{"root", "107"})
	require.NoError(t, err)
	require.Equal(t, Users{0, 107}, users)
	for _, name := range []string{"", "-1", "4294967296", "no-such-user"} {
		_, err := Parse([]string{name})
		require.ErrorContains(t, err, "id -u", name)
	}
}
