package node

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const day = 24 * time.Hour

// recertify gives a stopped node a certificate that was signed at another time.
func recertify(t *testing.T, cfg *config.Config, ca *pki.CA, at time.Time) *Identity {
	id, err := LoadIdentity(cfg.Dir)
	require.NoError(t, err)
	require.NoError(t, id.certify(ca, at))
	require.NoError(t, id.write(filepath.Join(cfg.Dir, identityFile)))
	return id
}

// awaitValid waits until a node would start with a certificate and a CA that are valid now.
func awaitValid(t *testing.T, cfg *config.Config) {
	require.Eventually(t, func() bool {
		id, err := LoadIdentity(cfg.Dir)
		if err != nil {
			return false
		}
		for _, cert := range []string{id.Cert, id.CACert} {
			if start, end, err := pki.Dates([]byte(cert)); err != nil || time.Now().Before(start) || time.Now().After(end) {
				return false
			}
		}
		return true
	}, time.Minute, 20*time.Millisecond, cfg.Name)
}

func TestAllNodesStartWithLapsedCertificates(t *testing.T) {
	t.Parallel()
	c := startProcesses(t, "a1", "b1", "c1")
	ca, err := c.nodes[0].certificates.signer(c.nodes[0].root.View().Cluster())
	require.NoError(t, err)
	for i, shift := range []time.Duration{300 * day, -400 * day, 300 * day} {
		c.stops[i]()
		recertify(t, c.cfgs[i], ca, time.Now().Add(shift))
	}
	// Like a node that is no voter, c1 has no copy of the cluster map and cannot sign.
	require.NoError(t, os.RemoveAll(filepath.Join(c.cfgs[2].Dir, "meta")))
	for i := range c.cfgs {
		c.start(i)
	}
	for i, cfg := range c.cfgs {
		awaitValid(t, cfg)
		await(t, c.nodes[i].Ready())
	}
}

func TestOnlyTheHolderOfALapsedCertificateRenewsIt(t *testing.T) {
	t.Parallel()
	c := startProcesses(t, "a1")
	own, err := c.nodes[0].certificates.signer(c.nodes[0].root.View().Cluster())
	require.NoError(t, err)
	foreign, err := pki.NewCA(time.Now())
	require.NoError(t, err)
	ask := func(ca *pki.CA, id Identity, change func(*pb.RenewRequest)) error {
		require.NoError(t, id.certify(ca, time.Now().Add(-400*day)))
		creds, err := pki.NewCredentials(ca.CertPEM, []byte(id.Cert), []byte(id.Key), time.Now)
		require.NoError(t, err)
		r := &pb.RenewRequest{PublicKey: newPublicKey(t)}
		r.LapsedCert, r.Signature, err = creds.SignRenewal(r.PublicKey)
		require.NoError(t, err)
		change(r)
		_, err = c.nodes[0].certificates.serveLapsedRenewal(t.Context(), fabric.Peer{}, r)
		return err
	}
	unchanged := func(*pb.RenewRequest) {}
	require.NoError(t, ask(own, Identity{Node: 1}, unchanged))
	for name, err := range map[string]error{
		"another CA":     ask(foreign, Identity{Node: 1}, unchanged),
		"no member":      ask(own, Identity{Node: 7}, unchanged),
		"another key":    ask(own, Identity{Node: 1}, func(r *pb.RenewRequest) { r.PublicKey = newPublicKey(t) }),
		"no certificate": ask(own, Identity{Node: 1}, func(r *pb.RenewRequest) { r.LapsedCert = nil }),
	} {
		require.Equal(t, store.KindDenied, store.KindOf(err), name)
	}
}

func newPublicKey(t *testing.T) []byte {
	key, _, err := pki.NewKey()
	require.NoError(t, err)
	public, err := pki.PublicKey(key)
	require.NoError(t, err)
	return public
}

func TestACAFromAWrongClockIsReplaced(t *testing.T) {
	t.Parallel()
	for name, made := range map[string]time.Time{"ahead": time.Now().Add(300 * day), "1970": time.Unix(0, 0).Add(day)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			one, two := configOf(t, dir, "a1", "a"), configOf(t, dir, "b1", "b")
			one.Expect, one.MetaGroups = 2, 1
			require.NoError(t, Found(one))
			ca, err := pki.NewCA(made)
			require.NoError(t, err)
			id := recertify(t, one, ca, made)
			id.CACert, id.CAKey = string(ca.CertPEM), string(ca.KeyPEM)
			require.NoError(t, id.write(filepath.Join(one.Dir, identityFile)))

			a, _, _ := serve(t, one, time.Now)
			token, err := a.Token(time.Hour)
			require.NoError(t, err)
			awaitValid(t, one)
			require.NoError(t, Join(t.Context(), two, token), "a token with the former fingerprint")
			b, _, _ := serve(t, two, time.Now)
			await(t, b.Ready())
			awaitValid(t, two)
		})
	}
}

func TestACertificateFollowsAClockThatWasAhead(t *testing.T) {
	ca, err := pki.NewCA(time.Now())
	require.NoError(t, err)
	now, ahead := time.Now(), time.Now().Add(300*day)
	due := func(clusterTime, systemTime, signedAt time.Time, also ...time.Time) bool {
		key, keyPEM, err := pki.NewKey()
		require.NoError(t, err)
		public, err := pki.PublicKey(key)
		require.NoError(t, err)
		cert, err := ca.SignNode(1, public, signedAt, also...)
		require.NoError(t, err)
		creds, err := pki.NewCredentials(ca.CertPEM, cert, keyPEM, func() time.Time { return systemTime })
		require.NoError(t, err)
		return creds.Due(clusterTime)
	}
	require.False(t, due(now, now, now))
	require.True(t, due(ahead, ahead, now))
	require.False(t, due(ahead, ahead, ahead))
	require.True(t, due(now, now, ahead), "not yet valid")
	require.True(t, due(ahead, now, ahead), "a node that is cut off keeps its cluster time")
	require.False(t, due(ahead, now, ahead, now), "a renewal must satisfy both clocks")
	require.True(t, due(now, now, ahead, now), "it would last almost two years")
	require.False(t, due(now, now, now.Add(-100*day)), "the dates of the CA do not count")
}
