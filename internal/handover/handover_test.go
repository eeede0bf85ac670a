package handover

import (
	"errors"
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// pair returns the two ends, as processes have them.
func pair(t *testing.T) (old, successor *Conn) {
	name := fmt.Sprintf("cairn-test-%d-%s", os.Getpid(), t.Name())
	l, err := Listen(name)
	require.NoError(t, err)
	defer l.Close()
	_, err = Listen(name)
	require.Error(t, err, "a name is one process's")
	successor, err = Dial(name, os.Getpid())
	require.NoError(t, err)
	old, err = l.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { old.Close(); successor.Close() })
	return old, successor
}

// state is long enough not to fit into a socket at once.
type state struct{ Text []byte }

// give hands a pipe over, which is to have come to who goes on.
func give(old *Conn) <-chan bool {
	given := make(chan bool, 1)
	go func() {
		r, w, err := os.Pipe()
		if err != nil {
			panic(err)
		}
		defer r.Close()
		defer w.Close()
		_, _ = w.WriteString("here")
		given <- old.Give(&state{make([]byte, 4<<20)}, r)
	}()
	return given
}

func TestOneGoesOn(t *testing.T) {
	old, successor := pair(t)
	given := give(old)
	var s state
	f, err := successor.Take(&s)
	require.NoError(t, err)
	defer f.Close()
	require.Len(t, s.Text, 4<<20)
	require.NoError(t, successor.Confirm())
	require.True(t, <-given)
	b, err := io.ReadAll(io.LimitReader(f, 4))
	require.NoError(t, err)
	require.Equal(t, "here", string(b))
}

func TestWhoDiesBeforeItIsReadyDoesNotGoOn(t *testing.T) {
	old, successor := pair(t)
	given := give(old)
	f, err := successor.Take(new(state))
	require.NoError(t, err)
	f.Close()
	successor.Close()
	require.False(t, <-given)
}

func TestWhoSaysNoDoesNotGoOn(t *testing.T) {
	old, successor := pair(t)
	given := give(old)
	f, err := successor.Take(new(state))
	require.NoError(t, err)
	f.Close()
	require.NoError(t, successor.Send(false))
	require.False(t, <-given)
}

// TestWhoIsLateDoesNotGoOn has the successor say that it can go on when the old process does not
// wait for that any more.
func TestWhoIsLateDoesNotGoOn(t *testing.T) {
	old, successor := pair(t)
	given := give(old)
	f, err := successor.Take(new(state))
	require.NoError(t, err)
	defer f.Close()
	require.NoError(t, old.Bound(time.Now()))
	require.False(t, <-given)
	old.Close()
	require.Error(t, successor.Confirm())
}

func TestRefusalsSayWhy(t *testing.T) {
	old, successor := pair(t)
	require.NoError(t, old.Refuse(&store.Error{Op: "pause", Kind: store.KindTimeout, Err: errors.New("busy")}))
	_, err := successor.Take(new(state))
	require.True(t, store.Is(err, store.KindTimeout), "%v", err)
	require.ErrorContains(t, err, "busy")
}

func TestNobodyPassesForAnother(t *testing.T) {
	name := fmt.Sprintf("cairn-test-%d", os.Getpid())
	l, err := Listen(name)
	require.NoError(t, err)
	defer l.Close()
	_, err = Dial(name, os.Getpid()+1)
	require.ErrorIs(t, err, os.ErrPermission)
}
