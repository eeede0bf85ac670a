package nfs

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
)

// creator returns the owner of a directory that root makes from an address, or the error.
func (e *env) creator(address, path string) any {
	top, err := e.connect(address).Mount(ctx, path)
	if err != nil {
		return err
	}
	dir, err := top.Mkdir(ctx, address+path, 0o755)
	if err != nil {
		return err
	}
	return must(dir.Stat(ctx)).Owner
}

func TestMostSpecificNetworkDecides(t *testing.T) {
	const a, b = "fsap-00000000000000001", "fsap-00000000000000002"
	of := func(network string) export.Rule { return export.Rule{Network: must(export.ParseNetwork(network))} }
	bubble(t, func(t *testing.T, e *env) {
		require.NoError(t, e.mount("10.0.0.2").Chmod(ctx, 0o777))
		e.change(func(s *catalog.Settings) {
			s.AccessPoints = []catalog.AccessPoint{{ID: a, Path: "/"}, {ID: b, Path: "/"}}
		})
		e.allow(
			export.Rule{Network: of("10.0.0.7").Network, ReadOnly: true},
			of("10.0.0.0/28"),
			export.Rule{Network: of("10.0.0.8").Network, Root: true},
			export.Rule{Network: of("10.0.0.9").Network, AccessPoint: a, Root: true},
			export.Rule{Network: of("10.0.0.10").Network, AccessPoint: a, ReadOnly: true},
			export.Rule{Network: of("10.0.0.10").Network, AccessPoint: b},
			export.Rule{Network: of("10.0.0.0/8").Network, ReadOnly: true},
			export.Rule{Network: of("::/0").Network, Root: true},
			of("2001:db8::/64"),
		)
		for address, want := range map[string][3]any{ // for the whole filesystem, a and b
			"10.1.0.1":    {nfserr.ROFS, nfserr.ROFS, nfserr.ROFS},
			"10.0.0.99":   {"0", "0", "0"},
			"10.0.0.1":    {"65534", "65534", "65534"},
			"10.0.0.7":    {nfserr.ROFS, nfserr.ROFS, nfserr.ROFS},
			"10.0.0.8":    {"0", "0", "0"},
			"10.0.0.9":    {nfserr.Access, "0", nfserr.Access},
			"10.0.0.10":   {nfserr.Access, nfserr.ROFS, "65534"},
			"2001:db8::1": {"65534", "65534", "65534"},
			"2001:db9::1": {"0", "0", "0"},
		} {
			require.Equal(t, want, [3]any{e.creator(address, "home"), e.creator(address, a), e.creator(address, b)}, address)
		}
		require.Empty(t, must(must(e.connect("10.0.0.9").Mount(ctx)).List(ctx)))

		mapped := export.Update{Allow: []export.Rule{of("::ffff:10.0.0.7/128")}}
		require.ErrorContains(t, e.update(e.fs, mapped), "would match no client")
	})
}

func TestRuleLimitsOtherStatementsAndYieldsToDenials(t *testing.T) {
	const statements = `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"elasticfilesystem:Client*"},
		{"Effect":"Deny","Principal":"*","Action":"elasticfilesystem:ClientWrite","Condition":{"IpAddress":{"aws:SourceIp":"10.0.0.0/16"}}}]}`
	bubble(t, func(t *testing.T, e *env) {
		e.change(func(s *catalog.Settings) { s.Policy = &iam.ResourcePolicy{Text: statements} })
		require.NoError(t, e.update(e.fs, export.Update{TrustPolicy: true, Allow: []export.Rule{
			{Network: network, Root: true},
			{Network: must(export.ParseNetwork("10.1.0.7")), ReadOnly: true},
		}}))
		require.Equal(t, "0", e.creator("10.1.0.1", "home"))
		require.Equal(t, nfserr.ROFS, e.creator("10.1.0.7", "home"))
		require.Equal(t, nfserr.ROFS, e.creator("10.0.0.1", "home"))
	})
}
