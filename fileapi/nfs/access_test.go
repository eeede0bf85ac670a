package nfs

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/pires/go-proxyproto"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfsclient"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/store"
)

func TestClosedByDefault(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		require.Equal(t, nfserr.Access, failure(nfsclient.Connect(ctx, e.config("10.0.1.1"))))
		require.Empty(t, must(e.mem.ListNames(ctx, store.NameTable, "", "", 1)), "it has stored nothing")

		e.fs = e.create("public")
		const everyone = `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":"*","Action":"elasticfilesystem:Client*"}}`
		e.change(func(s *catalog.Settings) { s.Policy = &iam.ResourcePolicy{Text: everyone} })
		c := e.connect("10.0.0.1")
		for _, name := range []string{"public", e.fs.ID(), "absent", "fsap-0"} {
			require.Equal(t, nfserr.Access, failure(c.Mount(ctx, name)), name)
		}
		require.Equal(t, []string{"home"}, must(must(c.Mount(ctx)).List(ctx)))

		u := export.Update{Enabled: new(true), Allow: []export.Rule{{Network: network}}}
		require.ErrorContains(t, e.update(e.fs, u), "--trust-policy")
		u.TrustPolicy = true
		require.NoError(t, e.update(e.fs, u))
		must(c.Mount(ctx, e.fs.ID()))
	})
}

func TestRuleAdmitsNoOtherAccount(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		other := &iam.Identity{CanonicalID: strings.Repeat("b", 64), DisplayName: "bob"}
		_, _, err := e.nodes[0].server.guard.Enter(ctx, other, &iam.Origin{Address: "10.0.0.1"}, "home", "")
		require.Equal(t, store.KindDenied, store.KindOf(err))
	})
}

func TestPolicyThatDemandsTLSKeepsNFSOut(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		const tlsOnly = `{"Statement":{"Effect":"Deny","Principal":"*","Action":"*","Condition":{"Bool":{"aws:SecureTransport":"false"}}}}`
		e.change(func(s *catalog.Settings) { s.Policy = &iam.ResourcePolicy{Text: tlsOnly} })
		e.allow(export.Rule{Network: network})
		require.Equal(t, nfserr.Access, failure(nfsclient.Connect(ctx, e.config("10.0.0.1"))))
		require.Len(t, must(export.ReadPolicy(e.fs, must(e.fs.Settings()), region)).Denials, 1)
	})
}

func TestRightsChangeWithinTwoSeconds(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root := e.mount("10.0.0.1")
		require.NoError(t, root.Chmod(ctx, 0o777))
		f := must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		require.NoError(t, f.Lock(ctx))

		e.allow(export.Rule{Network: network})
		time.Sleep(2 * time.Second)
		require.Equal(t, nfserr.Access, root.WriteFile(ctx, "f", nil))
		require.Equal(t, "65534", must(must(root.Mkdir(ctx, "d", 0o755)).Stat(ctx)).Owner)

		e.allow(export.Rule{Network: network, ReadOnly: true})
		time.Sleep(2 * time.Second)
		require.Equal(t, nfserr.ROFS, f.WriteAt(ctx, []byte("x"), 0))
		require.Equal(t, nfserr.ROFS, failure(root.Open(ctx, "new", os.O_CREATE)))
		must(root.Open(ctx, "f", os.O_CREATE))

		require.NoError(t, e.update(e.fs, export.Update{Revoke: []netip.Prefix{network}}))
		time.Sleep(2 * time.Second)
		require.Equal(t, nfserr.Access, failure(f.ReadAt(ctx, make([]byte, 1), 0)))
		require.Equal(t, []string{"10.0.0.1 allowed=true", "10.0.0.1 allowed=false"}, e.audit.events)
		require.Equal(t, nfserr.Access, f.WriteAt(ctx, pattern(100_000), 0))
		require.NoError(t, errors.Join(f.Unlock(ctx), f.Close(ctx)), "it can still let go")
		require.False(t, must(e.fs.Settings()).NFS, "the last rule takes the switch along")

		require.NoError(t, e.files.Delete(ctx, e.fs, true))
		require.Equal(t, nfserr.Stale, failure(f.Stat(ctx)))
	})
}

func TestAccessPointConfinesItsClients(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		const id = "fsap-00000000000000001"
		e.nodes[0].lagging.Store(new(must(e.mem.Lookup(ctx, store.NameFilesystem, "home"))))
		e.change(func(s *catalog.Settings) {
			s.AccessPoints = []catalog.AccessPoint{{ID: id, Path: "/web", Create: &catalog.Owner{UID: 7, GID: 7, Mode: 0o750}, User: &catalog.User{UID: 7, GID: 7}}}
		})
		require.ErrorContains(t, failure(export.ParseNetwork("10.0.1.1/24")), "ambiguous")
		tenant := must(export.ParseNetwork("10.0.1.0/24"))
		e.allow(export.Rule{Network: tenant}, export.Rule{Network: tenant, AccessPoint: id}) // the second replaces the first
		c, whole := e.connect("10.0.1.1"), e.mount("10.0.0.1")
		require.Equal(t, nfserr.Access, failure(c.Mount(ctx, "home")))
		require.Equal(t, nfserr.Access, failure(nfsclient.Node{Client: c, Handle: whole.Handle}.Stat(ctx)))
		web := must(c.Mount(ctx, id))
		dir := must(web.Mkdir(ctx, "d", 0o755))
		require.Equal(t, "7", must(dir.Stat(ctx)).Owner)
		require.Equal(t, serverRoot, inode(must(dir.Lookup(ctx, "..", ".."))))
		require.Equal(t, nfserr.XDev, must(whole.Client.Mount(ctx, id)).Rename(ctx, "d", whole, "d"))

		require.NoError(t, must(whole.Lookup(ctx, "web")).Rename(ctx, "d", whole, "d"))
		require.Equal(t, nfserr.Stale, failure(dir.Lookup(ctx, "..")))
		scratch := must(web.Mkdir(ctx, "scratch", 0o755))
		unlinked := must(scratch.Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		require.NoError(t, errors.Join(scratch.Remove(ctx, "f"), web.Remove(ctx, "scratch")))
		time.Sleep(6 * time.Second)
		require.NoError(t, unlinked.WriteAt(ctx, []byte("x"), 0))
		require.Equal(t, nfserr.Stale, failure(dir.Stat(ctx)))

		for i := range web.Handle {
			damaged := nfsclient.Node{Client: c, Handle: bytes.Clone(web.Handle)}
			damaged.Handle[i]++
			require.Error(t, failure(damaged.Stat(ctx)))
		}
	})
}

func TestProxyProtocol(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		connect := func(peer, client string, version byte) error {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			return failure(nfsclient.Connect(ctx, nfsclient.Config{Dial: func(context.Context) (net.Conn, error) {
				conn := e.nodes[0].listener.dial(peer)
				if client == "" {
					return conn, nil
				}
				at := &net.TCPAddr{IP: net.ParseIP(client), Port: 700}
				return conn, failure(proxyproto.HeaderProxyFromAddrs(version, at, at).WriteTo(conn))
			}}))
		}
		e.allow(export.Rule{Network: proxy})
		for _, version := range []byte{1, 2} {
			require.NoError(t, connect("10.9.9.9", "10.0.0.1", version))
			require.Equal(t, nfserr.Access, connect("10.9.9.9", "10.0.1.1", version))
			require.ErrorIs(t, connect("10.0.1.1", "10.0.0.1", version), context.DeadlineExceeded, "it is no proxy")
		}
		require.ErrorIs(t, connect("10.9.9.9", "", 0), context.DeadlineExceeded, "a proxy must name its client")
	})
}

func TestRevokedClientLosesItsLockAtTheSecondRenewal(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		rule := export.Rule{Network: must(export.ParseNetwork("10.0.1.1")), Root: true}
		revoke := export.Update{Revoke: []netip.Prefix{rule.Network}}
		e.allow(rule)
		holder := must(e.mount("10.0.1.1").Open(ctx, "f", os.O_RDWR|os.O_CREATE))
		waiter := must(e.mount("10.0.0.1").Open(ctx, "f", os.O_RDWR))
		renew := func() { e.idle(time.Second, holder.Node, waiter.Node) }
		require.NoError(t, errors.Join(holder.Lock(ctx), e.update(e.fs, revoke)))
		renew()
		e.allow(rule)
		renew()
		require.NoError(t, e.update(e.fs, revoke))
		renew()
		require.Equal(t, nfserr.Denied, waiter.Lock(ctx))
		renew()
		require.NoError(t, waiter.Lock(ctx))
	})
}
