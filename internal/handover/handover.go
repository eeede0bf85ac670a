package handover

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/store"
)

const (
	// patience is how long either side waits for the other between Give and Confirm.
	patience = 5 * time.Second
	// maxMessage bounds what is read, in bytes.
	maxMessage = 1 << 30
)

// Listener waits for processes that want to go on with what this one does.
type Listener struct{ l *net.UnixListener }

// Conn is the way to another process.
type Conn struct{ c *net.UnixConn }

// Listen makes the process be found by a name, which nobody else on the machine has.
func Listen(name string) (*Listener, error) {
	l, err := net.ListenUnix("unix", address(name))
	if err != nil {
		return nil, err
	}
	return &Listener{l}, nil
}

// address is one without a file: it ends with the process.
func address(name string) *net.UnixAddr { return &net.UnixAddr{Net: "unix", Name: "@" + name} }

// Close ends Accept.
func (l *Listener) Close() error { return l.l.Close() }

// Accept waits for the next process of the same user.
func (l *Listener) Accept() (*Conn, error) {
	for {
		c, err := l.l.AcceptUnix()
		if err != nil {
			return nil, err
		}
		if peer, err := credentials(c); err == nil && int(peer.Uid) == os.Geteuid() {
			return &Conn{c}, nil
		}
		c.Close()
	}
}

// Dial reaches a process that listens by a name. Its number must be pid, so that nobody can pass
// for it.
func Dial(name string, pid int) (*Conn, error) {
	c, err := net.DialUnix("unix", nil, address(name))
	if err != nil {
		return nil, err
	}
	peer, err := credentials(c)
	if err == nil && (int(peer.Uid) != os.Geteuid() || int(peer.Pid) != pid) {
		err = fmt.Errorf("the listener is process %d of user %d, not %d of %d: %w", peer.Pid, peer.Uid, pid, os.Geteuid(), os.ErrPermission)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return &Conn{c}, nil
}

func credentials(c *net.UnixConn) (peer *unix.Ucred, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return nil, err
	}
	closed := raw.Control(func(fd uintptr) { peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	return peer, errors.Join(closed, err)
}

// Close hangs up.
func (c *Conn) Close() error { return c.c.Close() }

// Bound has all calls fail that take longer than until a time.
func (c *Conn) Bound(until time.Time) error { return c.c.SetDeadline(until) }

// message is what goes over the line, as JSON behind its length.
type message struct {
	Refused []byte          `json:",omitempty"` // as [store.AppendError] has it
	Value   json.RawMessage `json:",omitempty"`
}

// Send sends a value, which encoding/json can write.
func (c *Conn) Send(v any) error { return c.send(v, nil) }

// Refuse has the other side's next Receive, Take or Confirm return an error.
func (c *Conn) Refuse(err error) error {
	return c.write(&message{Refused: store.AppendError(nil, err)}, nil)
}

func (c *Conn) send(v any, file *os.File) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return c.write(&message{Value: b}, file)
}

func (c *Conn) write(m *message, file *os.File) error {
	b, err := json.Marshal(m)
	if err != nil {
		return err
	}
	var rights []byte
	if file != nil {
		rights = unix.UnixRights(int(file.Fd()))
	}
	if _, _, err := c.c.WriteMsgUnix(binary.BigEndian.AppendUint32(nil, uint32(len(b))), rights, nil); err != nil {
		return err
	}
	_, err = c.c.Write(b)
	return err
}

// Receive waits for what the other side sends. If it refuses, its error is returned.
func (c *Conn) Receive(v any) error {
	file, err := c.receive(v)
	if file != nil {
		file.Close()
	}
	return err
}

func (c *Conn) receive(v any) (*os.File, error) {
	var size [4]byte
	rights := make([]byte, unix.CmsgSpace(4))
	n, r, _, _, err := c.c.ReadMsgUnix(size[:], rights)
	if err != nil {
		return nil, err
	}
	file, err := sent(rights[:r])
	if err != nil {
		return file, err
	}
	if _, err := io.ReadFull(c.c, size[n:]); err != nil {
		return file, err
	}
	length := binary.BigEndian.Uint32(size[:])
	if length > maxMessage {
		return file, store.Errorf(store.KindTooLarge, "read message", "%d bytes", length)
	}
	b := make([]byte, length)
	if _, err := io.ReadFull(c.c, b); err != nil {
		return file, err
	}
	var m message
	if err := json.Unmarshal(b, &m); err != nil {
		return file, err
	}
	if len(m.Refused) > 0 {
		return file, store.DecodeError(m.Refused)
	}
	return file, json.Unmarshal(m.Value, v)
}

// sent returns the file that came with a message, nil if there is none.
func sent(rights []byte) (*os.File, error) {
	messages, err := unix.ParseSocketControlMessage(rights)
	if err != nil || len(messages) == 0 {
		return nil, err
	}
	fds, err := unix.ParseUnixRights(&messages[0])
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fds[0]), "handed over"), nil
}

// Give sends a file and a value to the other side, which then takes the place of this one if it
// confirms that. It reports whether it does. Then this process must not go on, and else it must.
func (c *Conn) Give(v any, file *os.File) (given bool) {
	if c.Bound(time.Now().Add(patience)) != nil || c.send(v, file) != nil {
		return false
	}
	ready := false
	if c.Receive(&ready) != nil || !ready {
		return false
	}
	return c.Send(true) == nil // what was not sent to its end is not believed
}

// Take receives what the other side gives. It waits for that as long as it takes, or until the
// time of Bound.
func (c *Conn) Take(v any) (*os.File, error) {
	file, err := c.receive(v)
	if err == nil && file == nil {
		err = errors.New("the message carried no file descriptor")
	}
	if err != nil && file != nil {
		file.Close()
	}
	return file, err
}

// Confirm says that this process can go on, and returns when it is to. After an error it must not.
func (c *Conn) Confirm() error {
	err := c.Bound(time.Now().Add(2 * patience))
	if err == nil {
		err = c.Send(true)
	}
	decided := false
	if err == nil {
		err = c.Receive(&decided)
	}
	if err == nil && !decided {
		err = errors.New("the other process continues to serve")
	}
	return err
}
