package gateway

import (
	"net/http"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/federation"
	"github.com/cairn-storage/cairn/account/api/iamapi"
	"github.com/cairn-storage/cairn/account/api/kmsapi"
	"github.com/cairn-storage/cairn/account/api/sts"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/internal/egress"
)

// Identity is the APIs of IAM, STS and KMS.
type Identity struct {
	// APIs are those that [Config.Services] wants.
	APIs map[string]http.Handler
	// Entities is the one of IAM.
	Entities *iamapi.API

	closers []func()
}

// StartIdentity makes them for a gateway. Issuers of tokens are reached as far as guard allows.
func StartIdentity(cfg *Config, keys *kms.Service, guard *egress.Guard) (*Identity, error) {
	i := &Identity{APIs: map[string]http.Handler{}}
	if err := i.start(cfg, keys, guard); err != nil {
		i.Close()
		return nil, err
	}
	return i, nil
}

func (i *Identity) start(cfg *Config, keys *kms.Service, guard *egress.Guard) error {
	gate := access.Config{IAM: cfg.IAM, Region: cfg.Region, Logger: cfg.Logger, Registerer: cfg.Registerer}
	entities, err := iamapi.New(gate, cfg.Store, federation.New(cfg.Store).Operations())
	if err != nil {
		return err
	}
	i.Entities = entities
	i.APIs[iamapi.Service], i.closers = entities, append(i.closers, entities.Close)
	sessions, err := sts.New(sts.Config{Store: cfg.Store, IAM: cfg.IAM, Guard: guard, Region: cfg.Region, Logger: cfg.Logger, Registerer: cfg.Registerer})
	if err != nil {
		return err
	}
	i.APIs[sts.Service], i.closers = sessions, append(i.closers, sessions.Close)
	keyAPI, err := kmsapi.New(gate, keys)
	if err != nil {
		return err
	}
	i.APIs[kmsapi.Service], i.closers = keyAPI, append(i.closers, keyAPI.Close)
	return nil
}

// Close ends their background work. No request may come any more.
func (i *Identity) Close() {
	for _, f := range i.closers {
		f()
	}
}
