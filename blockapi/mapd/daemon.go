// Package mapd is the processes behind `cairn volume map`. A supervisor (supervise.go) runs a worker
// (serve.go), which joins a connection of package failover to a device of package blockdev, and
// keeps its client certificate valid.
//
// Commands find a mapping by its files (state.go) and end it with a signal (unmap.go). Both must stay
// as they are: the command and the mapping may be of different releases.
package mapd

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/store"
)

// Daemon describes a mapping. Most fields are the flags of `cairn volume map`, whose help explains them.
type Daemon struct {
	Name, Host string // VOLUME[@SNAPSHOT] and HOST

	Server, Profile, Certificates, Driver string
	Nodes                                 []string
	ReadOnly, Foreground, Wait            bool
	// OnlyAdmin keeps the endpoint of the AWS settings, which may be another cluster's, from
	// standing in for the admin API.
	OnlyAdmin bool

	// Args make another process of this binary call Run with the same description.
	Args           []string
	Stdout, Stderr io.Writer
	Cluster        Cluster
	// Mapped is called in the process that the user started, when the device is ready.
	Mapped func(*Mapping) error
}

// Run plays this process's part: the user's command, the supervisor or the worker.
func (o *Daemon) Run(ctx context.Context) error {
	log := slog.New(slog.NewTextHandler(o.Stderr, nil)).With("volume", o.Name)
	switch role := os.Getenv(mapRoleVariable); {
	case role == mapWorker:
		return o.serve(ctx, log)
	case role == mapSupervisor || o.Foreground:
		return o.supervise(ctx, role == mapSupervisor, log)
	}
	return o.detach(ctx)
}

// Cluster is the cluster that the user has selected. Each call looks it up anew, so that a mapping
// follows a restart or a new key.
type Cluster interface {
	// Connect returns its admin API.
	Connect() (*Admin, error)
	// NodeDir returns the node's directory by which it was selected, or "" for an address or a context.
	NodeDir() string
	// ConnectIn returns the admin API of the node in such a directory, with that node's token.
	ConnectIn(dir string) (*client.Client, error)
	// Key returns the user's access key for it.
	Key(context.Context) (keysource.Source, error)
}

// Admin is the admin API of a node.
type Admin struct {
	*client.Client
	S3    string // the node's endpoint, if it is known
	Local bool   // the node is on this host
}

// kindOf classifies an error as the exit codes do, whether it is the user's, the admin API's or a node's.
func kindOf(err error) store.ErrKind {
	kind := store.KindOf(err)
	if e, ok := errors.AsType[*client.Error](err); ok && !errors.As(err, new(*store.Error)) {
		kind = store.ErrKind(e.Kind)
	}
	switch {
	case cmderr.IsUsage(err), kind == store.KindTooLarge:
		return store.KindInvalid
	case kind == store.KindTimeout:
		return store.KindUnavailable
	}
	return kind
}
