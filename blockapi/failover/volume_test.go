package failover

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"math/big"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

func write(t *testing.T, v *Volume, value byte) error {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	return v.Write(ctx, []byte{value}, 0)
}

func startWrite(t *testing.T, v *Volume, value byte) <-chan error {
	done := make(chan error, 1)
	go func() { done <- write(t, v, value) }()
	return done
}

func requireValue(t *testing.T, v *Volume, want byte) {
	t.Helper()
	p := make([]byte, 1)
	require.NoError(t, v.Read(t.Context(), p, 0))
	require.Equal(t, want, p[0])
}

// requireWaiting requires that a write outlasts several times the limit for rejections.
func requireWaiting(t *testing.T, done <-chan error) {
	t.Helper()
	select {
	case err := <-done:
		require.FailNow(t, "the write has returned", "%v", err)
	case <-time.After(500 * time.Millisecond):
	}
}

// A node holds a write until the client has sent it elsewhere and overwritten it.
func TestAbandonedWriteIsFenced(t *testing.T) {
	for _, how := range []string{"silent", "closed"} {
		t.Run(how, func(t *testing.T) {
			c := newCluster(t, nbd.TLS{})
			cfg, first, second := c.config(), c.nodes[0], c.nodes[1]
			resume := sync.OnceFunc(func() { close(first.resume) })
			defer resume()
			if how == "silent" {
				cfg.silentFor = 50 * time.Millisecond
			}
			c.locked(func() { second.hung = true }) // until the first has the write
			v := c.open(cfg)
			c.locked(func() { first.hung = true })
			done := startWrite(t, v, 1)
			c.await("the write arrives", func() bool { return first.holding == 1 })
			close(second.resume)
			if how == "closed" {
				go first.kill()
			}
			require.NoError(t, <-done)
			require.NoError(t, write(t, v, 2))
			require.Equal(t, second.address, v.Status().Server)
			resume()
			c.await("the first attempt ends", func() bool { return first.holding == 0 })
			requireValue(t, v, 2)
		})
	}
}

// Ending an epoch stalls the volume's other clients, so it needs a reason.
func TestWhenAnEpochEnds(t *testing.T) {
	c := newCluster(t, nbd.TLS{})
	requireEpoch := func(want uint64, why string) {
		t.Helper()
		c.locked(func() { require.Equal(t, want, c.epoch, why) })
	}
	reader := c.config()
	reader.ReadOnly = true
	c.open(reader)
	requireEpoch(1, "a reader has no writes in flight")
	v := c.open(c.config())
	requireEpoch(2, "an earlier process may have left some")
	require.NoError(t, write(t, v, 1))
	c.nodes[0].kill()
	requireValue(t, v, 1)
	requireEpoch(2, "all writes were answered")

	other := c.config()
	other.Servers = []string{c.nodes[1].address}
	require.NoError(t, write(t, c.open(other), 2))
	require.NoError(t, write(t, v, 3))
	requireEpoch(3, "two writers must not take turns at ending epochs")
}

func TestGrowth(t *testing.T) {
	c := newCluster(t, nbd.TLS{})
	v := c.open(c.config())
	c.locked(func() { c.size = 5 << 30 })
	c.await("the size is seen", func() bool { return v.Size() == 5<<30 })
	require.NoError(t, v.Write(t.Context(), []byte{1}, 5<<30-1))
}

func TestLongRangesAreSplit(t *testing.T) {
	c := newCluster(t, nbd.TLS{})
	v := c.open(c.config())
	require.NoError(t, v.Zero(t.Context(), 512, 2<<30))
	require.NoError(t, v.Trim(t.Context(), 3<<30, 1<<30))
	c.locked(func() {
		require.Equal(t, [][2]int64{{512, 1<<30 - 512}, {1 << 30, 1 << 30}, {2 << 30, 512}, {3 << 30, 1 << 30}}, c.changes)
	})
}

func TestErrorOfTheClusterIsReported(t *testing.T) {
	c := newCluster(t, nbd.TLS{})
	v := c.open(c.config())
	c.locked(func() { c.failure = store.Errorf(store.KindNoSpace, "write", "full") })
	require.Equal(t, syscall.ENOSPC, write(t, v, 1))
}

func TestRequestsWaitForAnUnavailableCluster(t *testing.T) {
	c := newCluster(t, nbd.TLS{})
	v := c.open(c.config())
	c.locked(func() { c.refusal = store.Errorf(store.KindUnavailable, "find volume", "no quorum") })
	c.nodes[0].kill()
	done := startWrite(t, v, 1)
	requireWaiting(t, done)
	c.locked(func() { c.refusal = nil })
	require.NoError(t, <-done)
}

func TestRequestsFailOnceTheVolumeIsGone(t *testing.T) {
	for name, change := range map[string]func(*cluster){
		"deleted":  func(c *cluster) { c.refusal = store.Errorf(store.KindNotFound, "find volume", "none") },
		"revoked":  func(c *cluster) { c.refusal = store.Errorf(store.KindDenied, "find volume", "no") },
		"replaced": func(c *cluster) { c.identity = "second" },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, nbd.TLS{})
			v := c.open(c.config())
			c.locked(func() { change(c) })
			c.nodes[0].kill()
			err := write(t, v, 1)
			require.True(t, Rejected(err), "%v", err)
			c.locked(func() { require.Zero(t, c.value) })
		})
	}
}

// Credentials that cannot be renewed for want of a node are not revoked.
func TestRequestsWaitForARenewal(t *testing.T) {
	c := newCluster(t, nbd.TLS{})
	cfg := c.config()
	cfg.Renew = func(context.Context) error { return store.Errorf(store.KindUnavailable, "renew", "down") }
	v := c.open(cfg)
	v.expired.Store(true) // spares the test a race with the first renewal
	c.locked(func() { c.refusal = store.Errorf(store.KindDenied, "identify client", "expired") })
	c.nodes[0].kill()
	done := startWrite(t, v, 1)
	requireWaiting(t, done)
	c.locked(func() { c.refusal = nil })
	require.NoError(t, <-done)
}

func TestHungRenewalDoesNotDelayTheSearch(t *testing.T) {
	c := newCluster(t, nbd.TLS{})
	cfg := c.config()
	cfg.Renew = func(ctx context.Context) error {
		c.locked(func() { c.refusal = nil })
		<-ctx.Done()
		return ctx.Err()
	}
	v := c.open(cfg)
	c.locked(func() { c.refusal = store.Errorf(store.KindUnavailable, "find volume", "no quorum") })
	c.nodes[0].kill()
	require.NoError(t, write(t, v, 1))
}

// selfSigned returns the settings of an end that trusts only its own certificate.
func selfSigned(t *testing.T, until time.Time, now func() time.Time) *tls.Config {
	public, key, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	cert := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: until, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	der, err := x509.CreateCertificate(nil, cert, cert, public, key)
	require.NoError(t, err)
	cert, err = x509.ParseCertificate(der)
	require.NoError(t, err)
	pool := x509.NewCertPool()
	pool.AddCert(cert)
	return &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, Time: now,
		RootCAs: pool, ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert,
	}
}

// The certificate expires and the nodes get another CA, which shows at the next connection.
func TestCertificateIsRenewed(t *testing.T) {
	var issued, held atomic.Pointer[tls.Config]
	var days atomic.Int64
	now := func() time.Time { return time.Now().AddDate(0, 0, int(days.Load())) }
	issued.Store(selfSigned(t, now().Add(time.Hour), now))
	held.Store(issued.Load())
	server := issued.Load().Clone()
	server.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return issued.Load(), nil }
	c := newCluster(t, nbd.TLS{Policy: nbd.TLSRequired, Config: server})
	cfg := c.config()
	_, err := Open(t.Context(), cfg)
	require.ErrorIs(t, err, nbd.ErrTLSRequired)

	cfg.TLS, cfg.Renew = held.Load, func(context.Context) error {
		held.Store(issued.Load())
		return nil
	}
	v := c.open(cfg)
	days.Store(1)
	require.NoError(t, write(t, v, 1))
	c.nodes[0].kill()
	done := startWrite(t, v, 2)
	requireWaiting(t, done)
	issued.Store(selfSigned(t, now().Add(time.Hour), now))
	require.NoError(t, <-done)
}
