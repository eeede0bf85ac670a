package sockio_test

import (
	"errors"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/sockio"
)

type eightBytes struct{}

func (eightBytes) Get() []byte { return make([]byte, 8) }
func (eightBytes) Put([]byte)  {}

// sink records writes and fails when told to.
type sink struct {
	net.Conn
	writes [][]byte
	err    error
}

func (s *sink) Write(b []byte) (int, error) {
	if s.err != nil {
		return 0, s.err
	}
	s.writes = append(s.writes, append([]byte(nil), b...))
	return len(b), nil
}

func TestCorkerWritesTogether(t *testing.T) {
	s := &sink{}
	p := &sockio.Corker{Conn: s, Pool: eightBytes{}}
	write := func(b string) { _, err := p.Write([]byte(b)); require.NoError(t, err) }
	write("alone")
	p.Cork()
	write("one ")
	write("two")
	require.Len(t, s.writes, 1, "what is held is not written")
	require.NoError(t, p.Uncork())
	require.NoError(t, p.Uncork(), "nothing more to write")
	require.Equal(t, [][]byte{[]byte("alone"), []byte("one two")}, s.writes)
	p.Cork()
	write("three")
	write("four")
	require.Equal(t, [][]byte{[]byte("three")}, s.writes[2:], "a full buffer is written")
}

// TestCorkerKeepsItsError sees that nothing is sent behind a hole.
func TestCorkerKeepsItsError(t *testing.T) {
	s := &sink{err: errors.New("broken")}
	p := &sockio.Corker{Conn: s, Pool: eightBytes{}}
	p.Cork()
	_, err := p.Write([]byte("lost"))
	require.NoError(t, err)
	require.ErrorIs(t, p.Uncork(), s.err)
	s.err = nil
	p.Cork()
	_, err = p.Write([]byte("behind"))
	require.Error(t, err)
	require.Error(t, p.Uncork())
	require.Empty(t, s.writes)
}

func TestCorkedKeepsTheOrderAroundALargeWrite(t *testing.T) {
	s := &sink{}
	p := &sockio.Corker{Conn: s, Pool: eightBytes{}}
	require.NoError(t, sockio.Corked(p, func() (err error) {
		for _, b := range []string{"a", "b", "more than a buffer", "c", "d"} {
			_, failed := p.Write([]byte(b))
			err = errors.Join(err, failed)
		}
		return err
	}))
	require.Equal(t, [][]byte{[]byte("ab"), []byte("more than a buffer"), []byte("cd")}, s.writes)
}
