package cli_test

import (
	"log/slog"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/control/controltest"
	"github.com/cairn-storage/cairn/blockapi/ec2"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store/memstore"
)

// TestCertificateOfASession has the session of a role get a certificate, and the clients that
// people have use volumes with it. Nobody has made any certificate before.
func TestCertificateOfASession(t *testing.T) {
	st, log := memstore.New(machine.New()), slog.New(slog.DiscardHandler)
	w := iamtest.World{T: t, Names: st, IAM: iam.New(st, [32]byte{1})}
	v, err := gateway.StartVolumes(gateway.VolumesConfig{
		Addr: "127.0.0.1:0", TLS: &gateway.ClientTLS{}, Store: st, Journals: memstore.NewJournals(1, 1, 1), Peers: memstore.NewPeers().Start("a1"),
		IAM: w.IAM, Keys: controltest.Keys(st), Region: "us-east-1", Zones: func() []string { return nil }, Logger: log, Requests: log,
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, v.Close()) })
	api := httptest.NewServer(v.APIs[ec2.Service])
	t.Cleanup(api.Close)

	owner, policies := w.Identity(w.Root("alice")).CanonicalID, []string{iamtest.Policy("Allow", "ec2:CreateClientCertificate", "*")}
	for name, action := range map[string]string{"db": "ec2:Client*", "image": "ec2:ClientRead", "other": "ec2:AttachVolume"} {
		x, err := v.Create(t.Context(), owner, &control.CreateVolume{Name: name, Attributes: machine.Attributes{Spec: machine.Spec{Size: 1}}})
		require.NoError(t, err)
		policies = append(policies, iamtest.Policy("Allow", action, permit.Volume("us-east-1", x).ARN))
	}
	session, nobody := w.Session(w.Role("alice", "", iamtest.Inline(policies...)), iam.Session{}), w.User("alice", iamtest.Inline())
	testscript.Run(t, testscript.Params{
		Dir: filepath.Join("testdata", "certificate"), RequireExplicitExec: true,
		Setup: func(e *testscript.Env) error {
			e.Vars = append(e.Vars, "NBD="+v.Addr(), "AWS_ENDPOINT_URL="+api.URL, "NOBODY="+nobody.AccessKey, "NOBODYS_SECRET="+nobody.Secret,
				"AWS_ACCESS_KEY_ID="+session.AccessKey, "AWS_SECRET_ACCESS_KEY="+session.Secret, "AWS_SESSION_TOKEN="+session.Token)
			return nil
		},
	})
}
