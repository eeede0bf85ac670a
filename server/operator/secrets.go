package operator

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"

	"github.com/cairn-storage/cairn/account/iam/managed"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/kube"
)

// The keys of a Secret for a client of the admin API. They are the variables that commands read.
const (
	FingerprintKey = "CAIRN_ADMIN_FINGERPRINT"
	accessKeyKey   = "AWS_ACCESS_KEY_ID"
	secretKeyKey   = "AWS_SECRET_ACCESS_KEY"
)

// iamPath holds the driver's users and policies in the root account.
const iamPath = "/kubernetes/csi/"

// secretWriter fills the Secrets that the chart creates empty.
type secretWriter struct {
	kubernetes *kube.Client
	cairn      *client.Client
	log        *slog.Logger
	cfg        Config

	imported client.ImportIAMRequest // the last one that succeeded; owned by fillDriverSecrets
}

// fillDriverSecrets gives each plugin a user. The key in a Secret becomes its user's only key, and
// a Secret without one gets a new key.
func (w *secretWriter) fillDriverSecrets(ctx context.Context) error {
	ca, err := w.cairn.GetCA(ctx)
	if err != nil {
		return err
	}
	req := client.ImportIAMRequest{Path: iamPath}
	wanted := map[*kube.Secret]map[string][]byte{}
	for _, plugin := range []struct{ secret, user, policy string }{
		{w.cfg.ControllerSecret, "kubernetes-csi-controller", "CairnCSIControllerAccess"},
		{w.cfg.NodeSecret, "kubernetes-csi-node", "CairnCSINodeAccess"},
	} {
		s, err := w.kubernetes.Secret(ctx, plugin.secret)
		if err != nil {
			return err
		}
		key := client.ImportedKey{ID: string(s.Data[accessKeyKey]), Secret: string(s.Data[secretKeyKey])}
		if key.ID == "" || key.Secret == "" {
			key = client.ImportedKey{ID: rand.Text()[:20], Secret: (rand.Text() + rand.Text())[:40]}
		}
		// An import cannot attach a built-in policy, so the user gets a copy.
		req.Policies = append(req.Policies, client.ImportedPolicy{Name: plugin.user, Document: builtInPolicy(plugin.policy)})
		req.Users = append(req.Users, client.ImportedUser{Name: plugin.user, Policies: []string{plugin.user}, Keys: []client.ImportedKey{key}})
		wanted[s] = map[string][]byte{accessKeyKey: []byte(key.ID), secretKeyKey: []byte(key.Secret), FingerprintKey: []byte(ca.Fingerprint)}
	}
	if err := w.importUsers(ctx, req); err != nil {
		return err
	}
	for s, data := range wanted {
		if err := w.fill(ctx, s, data); err != nil {
			return err
		}
	}
	return nil
}

func builtInPolicy(name string) (document string) {
	all := managed.All()
	return all[slices.IndexFunc(all, func(p managed.Policy) bool { return p.Name == name })].Document()
}

func (w *secretWriter) importUsers(ctx context.Context, req client.ImportIAMRequest) error {
	if reflect.DeepEqual(req, w.imported) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, client.DefaultTimeout)
	defer cancel()
	result, err := w.cairn.ImportIAM(ctx, req)
	if err != nil {
		return err
	}
	if len(result.Skipped) > 0 {
		s := result.Skipped[0]
		return fmt.Errorf("create the %s %s: %s; remove what is in its way from the root account", s.Kind, s.Name, s.Reason)
	}
	w.imported = req
	return nil
}

func (w *secretWriter) fillMetricsSecret(ctx context.Context) error {
	s, err := w.kubernetes.Secret(ctx, w.cfg.MetricsSecret)
	if err != nil {
		return err
	}
	ca, err := w.cairn.GetCA(ctx)
	if err != nil {
		return err
	}
	token, err := w.cairn.MetricsToken(ctx, false)
	if err != nil {
		return err
	}
	return w.fill(ctx, s, map[string][]byte{"token": []byte(token.Token), "ca.crt": []byte(ca.PEM)})
}

// fill writes the keys that differ. It fails if the Secret has changed since it was read.
func (w *secretWriter) fill(ctx context.Context, s *kube.Secret, data map[string][]byte) error {
	maps.DeleteFunc(data, func(key string, value []byte) bool { return bytes.Equal(s.Data[key], value) })
	if len(data) == 0 {
		return nil
	}
	if err := w.kubernetes.PatchSecret(ctx, &kube.Secret{Metadata: s.Metadata, Data: data}); err != nil {
		return err
	}
	w.log.Info("filled a Secret", "secret", s.Metadata.Name)
	return nil
}
