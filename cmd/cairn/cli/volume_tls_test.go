package cli_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"log/slog"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/control/controltest"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/server/admin"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store/memstore"
)

// TestLinesWithTLS has the clients that people have use a volume over TLS.
func TestLinesWithTLS(t *testing.T) {
	certificates := rootCertificate(t)
	cert, err := gateway.LoadCertificate(filepath.Join(certificates, "client-cert.pem"), filepath.Join(certificates, "client-key.pem"))
	require.NoError(t, err)
	tls, err := gateway.LoadClientTLS(cert, filepath.Join(certificates, "ca-cert.pem"))
	require.NoError(t, err)

	st := memstore.New(machine.New())
	users, log := iam.New(st, [32]byte{1}), slog.New(slog.DiscardHandler)
	_, err = users.CreateAccount(t.Context(), iam.RootAccount)
	require.NoError(t, err)
	v, err := gateway.StartVolumes(gateway.VolumesConfig{
		Addr: "127.0.0.1:0", TLS: tls, Store: st, Journals: memstore.NewJournals(1, 1, 1), Peers: memstore.NewPeers().Start("a1"),
		IAM: users, Keys: controltest.Keys(st), Zones: func() []string { return nil }, Logger: log, Requests: log,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, v.Close()) })
	dir := t.TempDir()
	s, err := admin.Start(admin.Config{
		Addr: "127.0.0.1:0", Dir: dir, Nodes: func() []*node.Node { return nil }, IAM: users, Keys: controltest.Keys(st),
		Gatherer: prometheus.NewRegistry(), Logger: log,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	require.NoError(t, s.Rebuild(admin.Services{Volumes: v.Service, VolumeOps: v.Ops, NBD: v.Addr(), SecuredNBD: v.Secured}))
	testscript.Run(t, testscript.Params{
		Dir: filepath.Join("testdata", "tls"), RequireExplicitExec: true,
		Setup: func(e *testscript.Env) error {
			e.Setenv("CAIRN_ADMIN", dir)
			e.Setenv("CERTIFICATES", certificates)
			return nil
		},
	})
}

// rootCertificate makes an authority, and a certificate of the root user that is good for
// both ends, in a folder as clients want it.
func rootCertificate(t *testing.T) string {
	dir, expiry := t.TempDir(), time.Now().Add(time.Hour)
	write := func(name, kind string, der []byte, err error) {
		require.NoError(t, err)
		p := pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), p, 0o600))
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	ca := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "clients"}, NotAfter: expiry,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, ca, ca, key.Public(), key)
	write("ca-cert.pem", "CERTIFICATE", der, err)
	root := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: iam.RootAccount}, NotAfter: expiry, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
	}
	der, err = x509.CreateCertificate(rand.Reader, root, ca, key.Public(), key)
	write("client-cert.pem", "CERTIFICATE", der, err)
	der, err = x509.MarshalPKCS8PrivateKey(key)
	write("client-key.pem", "PRIVATE KEY", der, err)
	return dir
}
