package server

import (
	"encoding/hex"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/oidc"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/server/console"
	"github.com/cairn-storage/cairn/server/gateway"
)

func (s *Server) clusterIdentity() client.ClusterIdentity {
	id, generation := s.node.ClusterIdentity()
	return client.ClusterIdentity{ID: hex.EncodeToString(id), Generation: uint32(generation)}
}

// hostForOthers returns the advertised host, or an address of this host if that is loopback.
func (s *Server) hostForOthers() string {
	host := s.advertisedHost()
	if host == "localhost" || net.ParseIP(host).IsLoopback() {
		return config.HostAddress()
	}
	return host
}

func (s *Server) newConsole() (*console.Console, error) {
	set := &s.cfg.Settings
	dir, err := filepath.Abs(set.Dir)
	if err != nil {
		return nil, err
	}
	cfg := console.Config{
		Dir: dir, IAM: s.iam, ClusterKey: s.node.SigningKey(), Region: set.Region, Proxies: s.proxies, Dev: s.cfg.Dev != nil, Logger: s.cfg.Logger,
		Identity: s.clusterIdentity, Host: s.hostForOthers(),
		URL: strings.TrimSuffix(set.Console.URL, "/"), S3URL: strings.TrimSuffix(set.Console.S3URL, "/"),
	}
	if o := set.Console; o.Issuer != "" {
		cfg.OIDC = &console.OIDC{
			Issuer: o.Issuer, ClientID: o.ClientID, Scopes: o.Scopes, Roles: o.Roles,
			Names: s.cfg.Names, Verifier: oidc.NewVerifier(s.guard),
		}
		if o.ClientSecretFile != "" {
			secret, err := os.ReadFile(o.ClientSecretFile)
			if err != nil {
				return nil, fmt.Errorf("read console.oidc_client_secret_file: %w", err)
			}
			cfg.OIDC.ClientSecret = strings.TrimSpace(strings.TrimPrefix(string(secret), "\ufeff"))
		}
	}
	return console.New(cfg), nil
}

// ConsoleLink returns a URL that signs in to the console with an access key. It works once, and
// replaces any earlier link. Without an admin address it is empty.
func (s *Server) ConsoleLink(key gateway.Credentials) string {
	if s.admin == nil {
		return ""
	}
	return s.console.URL(s.admin.URL(), "") + s.console.Link(key.AccessKey)
}
