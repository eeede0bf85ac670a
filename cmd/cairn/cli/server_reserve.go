package cli

import (
	"fmt"
	"net"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/internal/listen"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
)

// port is an address that a process is going to listen on, and for whom.
type port struct{ clients, addr string }

func clusterPort(cfg *config.Config) port { return port{"other nodes", cfg.Listen} }

// reserveToRun is reserve with all ports of a node.
func reserveToRun(cfg *config.Config, create bool) (*node.Reservation, error) {
	_, err := node.LoadIdentity(cfg.Dir)
	if err != nil && !create && !slices.ContainsFunc(cfg.Disks, node.MayHaveMirror) {
		return nil, err // there is no node to run
	}
	return reserve(cfg, create, clusterPort(cfg), port{"the admin API", cfg.Admin}, port{"S3", cfg.S3}, port{"NBD", cfg.NBD}, port{"mounts", cfg.Files})
}

// reserveToJoin is reserve for a new node. With once it will not run, and needs no ports.
func reserveToJoin(cfg *config.Config, once bool) (*node.Reservation, error) {
	if once {
		return reserve(cfg, true)
	}
	return reserveToRun(cfg, true)
}

// reserve is the first step of a command that changes a node's directory or disks. It locks them,
// and checks that the ports are free. With create it then makes the directory if there is none.
func reserve(cfg *config.Config, create bool, ports ...port) (*node.Reservation, error) {
	r, err := node.Reserve(cfg)
	if err != nil {
		return nil, err
	}
	err = checkPorts(ports)
	if err == nil && create {
		err = durable.MkdirAll(vfs.Default, cfg.Dir, 0o700)
	}
	if err == nil {
		err = r.Add(cfg.Dir)
	}
	if err != nil {
		r.Release()
		return nil, err
	}
	return r, nil
}

// checkPorts fails unless the process can listen on all ports at once.
func checkPorts(ports []port) error {
	for _, p := range ports {
		if p.addr == "" {
			continue
		}
		l, err := net.Listen("tcp", p.addr)
		if err != nil {
			return fmt.Errorf("listen for %s: %w; %s", p.clients, err, listen.Advice(err))
		}
		defer l.Close()
	}
	return nil
}
