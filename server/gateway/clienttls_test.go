package gateway_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"log/slog"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store/memstore"
)

// authority signs certificates. Its own is signed by itself.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// issue writes a certificate of a name and its key to files.
func (a *authority) issue(t *testing.T, name, certFile, keyFile string) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	tmpl := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
	}
	parent, signer := a.cert, a.key
	if parent == nil {
		tmpl.IsCA, tmpl.BasicConstraintsValid, tmpl.KeyUsage, tmpl.ExtKeyUsage = true, true, x509.KeyUsageCertSign, nil
		parent, signer = tmpl, key
	}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, parent, key.Public(), signer)
	require.NoError(t, err)
	if a.cert == nil {
		a.cert, err = x509.ParseCertificate(der)
		require.NoError(t, err)
		a.key = key
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(certFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	require.NoError(t, os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}), 0o600))
}

// TestClientsAreUsers has nbdinfo ask for a volume with the certificates of its user, of
// the root user, of another user, of nobody, and without any.
func TestClientsAreUsers(t *testing.T) {
	dir := t.TempDir()
	file := func(parts ...string) string { return filepath.Join(append([]string{dir}, parts...)...) }
	var a authority
	a.issue(t, "clients", file("ca.pem"), file("ca.key"))
	a.issue(t, "server", file("server.pem"), file("server.key"))
	cert, err := gateway.LoadCertificate(file("server.pem"), file("server.key"))
	require.NoError(t, err)
	_, err = gateway.LoadClientTLS(cert, file("server.key"))
	require.ErrorContains(t, err, "no PEM certificate")
	tls, err := gateway.LoadClientTLS(cert, file("ca.pem"))
	require.NoError(t, err)

	st := memstore.New(machine.New())
	users, log := iam.New(st, [32]byte{1}), slog.New(slog.DiscardHandler)
	v, err := gateway.StartVolumes(gateway.VolumesConfig{
		Addr: "127.0.0.1:0", TLS: tls, Store: st, Journals: memstore.NewJournals(1, 1, 1), Peers: memstore.NewPeers().Start("a1"),
		IAM: users, Zones: func() []string { return nil }, Logger: log, Requests: log,
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, v.Close()) }()
	for _, name := range []string{"alice", "bob", iam.RootAccount} {
		u, err := users.CreateAccount(t.Context(), name)
		require.NoError(t, err)
		if name == "alice" {
			_, err = v.Create(t.Context(), u.CanonicalID, &control.CreateVolume{Name: "db", Attributes: machine.Attributes{Spec: machine.Spec{Size: 1}}})
			require.NoError(t, err)
		}
	}
	for name, allowed := range map[string]bool{"alice": true, iam.RootAccount: true, "bob": false, "nobody": false} {
		require.NoError(t, os.Mkdir(file(name), 0o700))
		require.NoError(t, os.Symlink(file("ca.pem"), file(name, "ca-cert.pem")))
		a.issue(t, name, file(name, "client-cert.pem"), file(name, "client-key.pem"))
		out, err := exec.Command("nbdinfo", "--size", fmt.Sprintf("nbds://%s/db?tls-certificates=%s", v.Addr(), file(name))).CombinedOutput()
		require.Equal(t, allowed, err == nil, "%s: %s", name, out)
		if allowed {
			require.Equal(t, "1073741824\n", string(out))
		}
	}
	out, err := exec.Command("nbdinfo", "--size", "nbd://"+v.Addr()+"/db").CombinedOutput()
	require.Error(t, err, "%s", out)
}
