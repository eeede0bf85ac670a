package cli

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/kube"
	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/server/operator"
	"github.com/cairn-storage/cairn/store"
)

// peerTimeout is how long a peer has to accept a connection.
const peerTimeout = 5 * time.Second

// tokenSecret is the [tokenStore] of `cairn server --token-secret`. Its entries are the keys of a
// Kubernetes Secret, which also gets the fingerprint of the cluster's CA.
type tokenSecret struct {
	api  *kube.Client
	name string
}

func (s tokenSecret) String() string { return "the Secret " + s.name }

func (s tokenSecret) read(ctx context.Context) (map[string]string, error) {
	secret, err := s.api.Secret(ctx, s.name)
	if err != nil {
		return nil, store.Errorf(store.KindUnavailable, "read "+s.String(), "%w", err)
	}
	tokens := map[string]string{}
	for key, token := range secret.Data {
		if member, ok := strings.CutSuffix(key, tokenSuffix); ok {
			tokens[member] = strings.TrimSpace(string(token))
		}
	}
	return tokens, nil
}

func (s tokenSecret) write(ctx context.Context, cfg *config.Config, token string) error {
	id, err := node.LoadIdentity(cfg.Dir)
	if err != nil {
		return err
	}
	fingerprint, err := pki.Fingerprint([]byte(id.CACert))
	if err != nil {
		return err
	}
	err = s.api.PatchSecret(ctx, &kube.Secret{Metadata: kube.Metadata{Name: s.name}, Data: map[string][]byte{
		cfg.Name + tokenSuffix:  []byte(token),
		operator.FingerprintKey: hex.AppendEncode(nil, fingerprint),
	}})
	if err != nil {
		return store.Errorf(store.KindUnavailable, "write "+s.String(), "%w", err)
	}
	return nil
}

// checkBootstrap admits only the first pod of the StatefulSet. It also looks for members, because
// somebody may have emptied the Secret. A pod that waits to join does not listen.
func (s tokenSecret) checkBootstrap(ctx context.Context, cfg *config.Config) error {
	if !strings.HasSuffix(cfg.Name, "-0") {
		return errors.New("the first pod has not bootstrapped it yet")
	}
	var addrs []string
	for _, peer := range cfg.Peers {
		host, port, _ := net.SplitHostPort(peer)
		ips, err := net.DefaultResolver.LookupHost(ctx, host)
		// The name of a Service without pods does not exist.
		if dns, ok := errors.AsType[*net.DNSError](err); err != nil && !(ok && dns.IsNotFound) {
			return fmt.Errorf("cannot tell whether other nodes run: %w", err)
		}
		for _, ip := range ips {
			addrs = append(addrs, net.JoinHostPort(ip, port))
		}
	}
	dialing, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	answered := parallel.Map(len(addrs), addrs, func(addr string) bool {
		conn, err := new(net.Dialer).DialContext(dialing, "tcp", addr)
		if err == nil {
			conn.Close()
		}
		return err == nil
	})
	if slices.Contains(answered, true) {
		return fmt.Errorf("%s has no token, but other nodes run", s)
	}
	return ctx.Err()
}
