package sinks_test

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/notify/sinks"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/store/memstore"
)

// patience is for hangs only.
const patience = 2 * time.Minute

// login is what the brokers of the tests want.
var login = map[string]string{targets.User: "alice", targets.Password: "planted-password"}

// certificate returns one for 127.0.0.1, and itself in PEM as its authority.
var certificate = sync.OnceValues(func() (tls.Certificate, string) {
	s := httptest.NewTLSServer(nil)
	defer s.Close()
	return s.TLS.Certificates[0], string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
})

func serverTLS() (config *tls.Config, ca string) {
	cert, ca := certificate()
	return &tls.Config{Certificates: []tls.Certificate{cert}}, ca
}

func target(t *testing.T, spec targets.Spec, allow ...string) *targets.Target {
	guard, err := egress.New(allow)
	require.NoError(t, err)
	st := memstore.New()
	r := targets.New(st, kms.New(st, [32]byte{1}), guard)
	spec.Name = "t"
	_, err = r.Add(t.Context(), "alice", spec, false)
	require.NoError(t, err)
	got, err := r.Open(t.Context(), "alice", "t")
	require.NoError(t, err)
	return got
}

// send sends batches over one sink.
func send(ctx context.Context, to *targets.Target, batches ...[]notify.Message) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	opening, opened := context.WithCancel(ctx)
	s, err := sinks.Open(opening, to)
	opened() // a sink outlives it
	if err != nil {
		return err
	}
	defer s.Close()
	for _, b := range batches {
		if err := s.Send(ctx, b); err != nil {
			return err
		}
	}
	return nil
}

func sendOne(t *testing.T, spec targets.Spec) error {
	batch, _ := messages(0, 1)
	return send(t.Context(), target(t, spec, "127.0.0.1"), batch)
}

func messages(from, to int) (batch []notify.Message, bodies []string) {
	for i := from; i < to; i++ {
		body := fmt.Sprintf(`{"n":%d}`, i)
		batch = append(batch, notify.Message{ID: fmt.Sprint("id-", i), Key: fmt.Sprint("b/k", i), Body: []byte(body)})
		bodies = append(bodies, body)
	}
	return batch, bodies
}

// conforms is what every sink must do. received returns the n bodies that the other side has.
func conforms(t *testing.T, spec targets.Spec, received func(n int) []string) {
	first, want := messages(0, notify.MaxBatch)
	second, more := messages(notify.MaxBatch, notify.MaxBatch+3)
	require.ErrorContains(t, send(t.Context(), target(t, spec), first), "egress_allow", "loopback is not allowed")

	require.NoError(t, send(t.Context(), target(t, spec, "127.0.0.1"), first, second))
	got := received(len(want) + len(more))
	require.Len(t, got, len(want)+len(more))
	require.ElementsMatch(t, want, got[:len(want)])
	require.ElementsMatch(t, more, got[len(want):])

	if stranger := spec; spec.CA != "" {
		stranger.CA = ""
		require.ErrorContains(t, sendOne(t, stranger), "certificate")
	}
	if wrong := spec; spec.Secrets[targets.Password] != "" {
		wrong.Secrets = map[string]string{targets.User: "alice", targets.Password: "wrong"}
		require.Error(t, sendOne(t, wrong))
	}
}

// inbox collects bodies.
type inbox struct {
	mu     sync.Mutex
	bodies []string
}

func (b *inbox) add(body string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.bodies = append(b.bodies, body)
}

func (b *inbox) all(int) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bodies
}

// take reads n bodies from a subscription.
func take(t *testing.T, n int, from <-chan string) (bodies []string) {
	for range n {
		select {
		case b := <-from:
			bodies = append(bodies, b)
		case <-time.After(patience):
			t.Fatalf("%d of %d messages came", len(bodies), n)
		}
	}
	return bodies
}

// serve calls f for each connection to the address that it returns, and closes it after.
func serve(t *testing.T, config *tls.Config, f func(net.Conn)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	if config != nil {
		l = tls.NewListener(l, config)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() {
				defer conn.Close()
				f(conn)
			}()
		}
	}()
	return l.Addr().String()
}

// front gives a program that listens on a Unix socket an address with TLS. So no test has to
// guess a free port.
func front(t *testing.T, socket string) (address, ca string) {
	require.Eventually(t, func() bool {
		conn, err := net.Dial("unix", socket)
		return err == nil && conn.Close() == nil
	}, patience, 10*time.Millisecond)
	config, ca := serverTLS()
	return serve(t, config, func(conn net.Conn) {
		back, err := net.Dial("unix", socket)
		if err != nil {
			return
		}
		defer back.Close()
		go func() {
			_, _ = io.Copy(conn, back)
			conn.Close()
		}()
		_, _ = io.Copy(back, conn)
	}), ca
}

// shortDir is a temporary directory whose name leaves room for a socket's.
func shortDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "sink")
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// program finds one, or skips the test.
func program(t *testing.T, name string) string {
	path, err := exec.LookPath(name)
	if err != nil {
		if path, err = exec.LookPath(filepath.Join("/usr/sbin", name)); err != nil {
			t.Skipf("%s is not installed; test/run.sh installs it", name)
		}
	}
	return path
}

// start runs a program until the test ends.
func start(t *testing.T, name string, args ...string) {
	c := exec.CommandContext(t.Context(), program(t, name), args...)
	c.Stdout, c.Stderr, c.SysProcAttr = t.Output(), t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	require.NoError(t, c.Start())
	t.Cleanup(func() { _ = c.Wait() }) // it was killed
}

func write(t *testing.T, dir, name, text string) string {
	path := filepath.Join(dir, name)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}
