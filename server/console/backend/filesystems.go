package backend

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/cairn-storage/cairn/client"
)

// Filesystems is the calls on filesystems that both the admin API and EFS have. [client.Client]
// implements it for all accounts, and [Caller.EFS] for the caller's own.
type Filesystems interface {
	ListFilesystems(ctx context.Context) ([]client.Filesystem, error)
	GetFilesystem(ctx context.Context, id string) (*client.Filesystem, error)
	CreateFilesystem(ctx context.Context, req client.CreateFilesystemRequest) (*client.Filesystem, error)
	DeleteFilesystem(ctx context.Context, id string, opts client.DeleteFilesystemOptions) error
}

// EFSFilesystems implements [Filesystems] with the EFS API, where a name is the creation token.
type EFSFilesystems struct{ c *Caller }

// EFS returns the filesystems of the caller's account.
func (c *Caller) EFS() EFSFilesystems { return EFSFilesystems{c} }

type efsFilesystem struct {
	FileSystemId, CreationToken, LifeCycleState, KmsKeyId, ThroughputMode string
	CreationTime, ProvisionedThroughputInMibps                            float64
	SizeInBytes                                                           struct{ Value uint64 }
}

func (x efsFilesystem) filesystem() client.Filesystem {
	return client.Filesystem{
		ID: x.FileSystemId, Name: x.CreationToken, State: x.LifeCycleState, Key: x.KmsKeyId, Bytes: x.SizeInBytes.Value, Created: time.Unix(int64(x.CreationTime), 0),
		Throughput: &client.FilesystemThroughput{Mode: x.ThroughputMode, ProvisionedMiB: x.ProvisionedThroughputInMibps},
	}
}

func (e EFSFilesystems) call(ctx context.Context, method, path string, input, result any) error {
	return e.c.sendJSON(ctx, "elasticfilesystem", method+" /2015-02-01/file-systems"+path, "", input, result)
}

// ListFilesystems implements [Filesystems].
func (e EFSFilesystems) ListFilesystems(ctx context.Context) (all []client.Filesystem, _ error) {
	for query := ""; ; {
		var page struct {
			FileSystems []efsFilesystem
			NextMarker  string
		}
		err := e.call(ctx, http.MethodGet, query, nil, &page)
		for _, x := range page.FileSystems {
			all = append(all, x.filesystem())
		}
		query = "?Marker=" + url.QueryEscape(page.NextMarker)
		if err != nil || page.NextMarker == "" {
			return all, err
		}
	}
}

// GetFilesystem implements [Filesystems].
func (e EFSFilesystems) GetFilesystem(ctx context.Context, id string) (*client.Filesystem, error) {
	var found struct{ FileSystems [1]efsFilesystem }
	err := e.call(ctx, http.MethodGet, "?FileSystemId="+url.QueryEscape(id), nil, &found)
	return new(found.FileSystems[0].filesystem()), err
}

// CreateFilesystem implements [Filesystems].
func (e EFSFilesystems) CreateFilesystem(ctx context.Context, req client.CreateFilesystemRequest) (*client.Filesystem, error) {
	var created efsFilesystem
	err := e.call(ctx, http.MethodPost, "", map[string]any{"CreationToken": req.Name, "Encrypted": req.Encrypted}, &created)
	return new(created.filesystem()), err
}

// DeleteFilesystem implements [Filesystems]. It cannot force.
func (e EFSFilesystems) DeleteFilesystem(ctx context.Context, id string, _ client.DeleteFilesystemOptions) error {
	return e.call(ctx, http.MethodDelete, "/"+url.PathEscape(id), nil, nil)
}
