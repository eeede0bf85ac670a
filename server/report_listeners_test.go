package server_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server"
)

func TestDoctorListsTheOpenListeners(t *testing.T) {
	cfg := newConfig(t)
	listed := func() (all []string) {
		s, err := server.Start(t.Context(), cfg)
		require.NoError(t, err)
		defer func() { require.NoError(t, s.Close()) }()
		info, err := client.ReadServerInfo(cfg.Settings.Dir)
		require.NoError(t, err)
		api, err := client.New(client.Config{Address: info.URL, Token: info.Token})
		require.NoError(t, err)
		checks, err := api.Doctor(t.Context())
		require.NoError(t, err)
		for _, c := range checks {
			for _, l := range c.Listeners {
				if l.Address != s.Addresses().NBD && l.Name == "nbd" || l.Reach != "local users" {
					t.Errorf("%+v is not the bound address", l)
				}
				all = append(all, fmt.Sprint(l.Name, "/", l.TLS, "/", l.Authentication, "/", l.Acknowledged))
			}
		}
		return all
	}
	cfg.Settings.AdminHTTP = "deny"
	cfg.Settings.AcknowledgeNoTLS = []string{"nbd"}
	require.Equal(t, []string{
		"s3/none/access key; none for public buckets/false", "nbd/none/local user ID; none for other hosts/true", "files/required/access key/false",
		"admin/from other hosts/access key, token or console session/false",
	}, listed())

	cfg = newConfig(t)
	cfg.Settings.AdminHTTP = "allow"
	cfg.Settings.NBDTLS.Auto = true
	cfg.Settings.S3 = ""
	cfg.Settings.Files = ""
	require.Equal(t, []string{"nbd/required/client certificate/false", "admin/from other hosts/access key, token or console session/false"}, listed())
}
