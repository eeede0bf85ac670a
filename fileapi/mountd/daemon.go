// Package mountd is the processes behind `cairn mount`. A supervisor (supervisor.go) runs a worker,
// which joins package fusefs to a filesystem (serve.go) or to a bucket (bucket.go).
//
// A mount outlives its worker in two ways, both built on package handover. After a crash the
// supervisor starts another worker of the same binary (recover.go). For an upgrade a new command
// takes the mount over (reconnect.go), so successor.go defines a format that releases share.
package mountd

import (
	"context"
	"io"
	"time"

	"github.com/cairn-storage/cairn/fileapi/guard"
)

// Daemon describes a mount. Most fields are the flags of `cairn mount`, whose help explains them.
type Daemon struct {
	Source      string // FILESYSTEM[:/PATH] or s3://BUCKET[/PREFIX]
	Dir         string
	Servers     []string
	Standbys    []string
	AccessPoint string
	Profile     string
	Region      string
	Group       *uint32 // see bucketfs.Config
	Caching     Caching
	ReadOnly    bool
	Nonempty    bool
	Reconnect   bool
	Wait        time.Duration
	Kernel      []string // options that are the kernel's

	// Args make another process of this binary call Run with the same description.
	Args           []string
	Stdin          io.Reader
	Stdout, Stderr io.Writer

	// OnlyAdmin ignores the endpoint of the AWS settings, which may be another cluster's.
	OnlyAdmin bool
	// FindFilesystem and FindS3 locate the cluster. A worker that replaces a crashed one calls neither.
	FindFilesystem func(ctx context.Context, name string) (*Target, error)
	FindS3         func() (endpoint, clusterDir string, err error)
	// Mounted is called once, when the mount can be used.
	Mounted func(*Result) error
}

// Target is a filesystem, its nodes, and the key that opens it.
type Target struct {
	Name       string
	Nodes      []string
	CA         []byte // the fingerprint
	ClusterDir string // may be empty
	guard.Login
}
