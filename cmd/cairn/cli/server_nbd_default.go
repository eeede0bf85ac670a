package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/node/config"
)

// nbdTLSMarker is an empty file in the directory of a node that nbd_tls_if_new applies to, and in the
// token directory of its cluster. It is written before the node's identity and before any token.
const nbdTLSMarker = "nbd-tls"

// nbdOpenMarker is an empty file in the directory of a node that was found to predate nbd_tls_if_new.
const nbdOpenMarker = "nbd-open"

// applyNBDDefault changes cfg as the setting nbd_tls_if_new says. The node's directory must exist.
func (o *serverOptions) applyNBDDefault(ctx context.Context, cfg *config.Config, justRestored bool) error {
	if !cfg.NBDTLSIfNew {
		return nil
	}
	secure, err := markIfNew(ctx, cfg.Dir, tokenDir(o.tokenDir), justRestored)
	if err != nil {
		return fmt.Errorf("nbd_tls_if_new: %w", err)
	}
	if !secure || cfg.NBDTLS != (config.ClientTLS{}) {
		return nil
	}
	o.flags["nbd_tls.auto"] = "true"
	secured, err := o.load(io.Discard)
	if err != nil {
		return err
	}
	cfg.NBDTLS = secured.NBDTLS
	cfg.NBD = secured.NBD
	return nil
}

// markIfNew reports whether the node in dir has the marker, after giving it to a new node of a new or
// marked cluster. shared may be empty.
func markIfNew(ctx context.Context, dir string, shared tokenDir, justRestored bool) (bool, error) {
	secure, err := deservesMarker(ctx, dir, shared, justRestored)
	if err != nil {
		return false, err
	}
	if !secure {
		return false, durable.WriteFile(filepath.Join(dir, nbdOpenMarker), nil, 0o644)
	}
	for _, d := range []string{string(shared), dir} {
		if d == "" {
			continue
		}
		err := durable.WriteFile(filepath.Join(d, nbdTLSMarker), nil, 0o644)
		if err == nil {
			continue
		}
		// Nodes that start together all write the shared one.
		if written, _ := hasFile(d, nbdTLSMarker); !written {
			return false, err
		}
	}
	return true, nil
}

func deservesMarker(ctx context.Context, dir string, shared tokenDir, justRestored bool) (bool, error) {
	marked, err := hasFile(dir, nbdTLSMarker)
	if err != nil || marked {
		return marked, err
	}
	older, err := predatesSetting(dir, justRestored)
	if err != nil || older {
		return false, err
	}
	if shared == "" {
		return true, nil
	}
	tokens, err := shared.read(ctx)
	if err != nil {
		return false, err
	}
	if len(tokens) == 0 {
		return true, nil
	}
	return hasFile(string(shared), nbdTLSMarker)
}

func hasFile(dir, name string) (bool, error) {
	_, err := os.Stat(filepath.Join(dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}
