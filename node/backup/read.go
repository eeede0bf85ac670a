package backup

import (
	"context"
	"errors"
	"path"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/node/pki"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Source is where backups lie: an [offsite.Bucket] or an [offsite.Dir].
type Source interface {
	Get(ctx context.Context, key string, buf []byte) ([]byte, error)
	Where(key string) string
}

// Backup is one that was completed.
type Backup struct {
	Manifest
	Key pki.ClusterKey
	// Read counts the rows that Scan has read.
	Read atomic.Int64

	source Source
	folder string
}

// Open reads the manifest in a folder. Errors: [store.KindNotFound] without one,
// [store.KindDenied] with another cluster's key, [store.KindCorrupt].
func Open(ctx context.Context, source Source, folder string, key pki.ClusterKey) (*Backup, error) {
	name := path.Join(folder, manifestName)
	data, err := source.Get(ctx, name, nil)
	if store.Is(err, store.KindNotFound) {
		return nil, &store.Error{
			Op: "read backup", Kind: store.KindNotFound, Resource: source.Where(name),
			Err: errors.New("there is no complete backup at that location"), Hint: "use the URL that `cairn backup` printed",
		}
	}
	if err != nil {
		return nil, err
	}
	b := &Backup{Key: key, source: source, folder: folder}
	return b, b.decode(sealingKey(key), data, source.Where(name))
}

// Scan calls f with the rows of a group in order; f may keep them. Each has passed its
// checksum. A page that is damaged or missing is [store.KindCorrupt].
func (b *Backup) Scan(ctx context.Context, g Group, f func(key, value []byte) error) error {
	seal := sealingKey(b.Key)
	for i := range g.Pages {
		page, err := b.page(ctx, seal, pageName(g.ID, i))
		if err != nil {
			return err
		}
		for _, r := range page.Rows {
			if err := f(r.Key, r.Value); err != nil {
				return err
			}
		}
		b.Read.Add(int64(len(page.Rows)))
	}
	return nil
}

// Verify reads all of the backup.
func (b *Backup) Verify(ctx context.Context) error {
	for _, g := range b.Groups {
		if err := b.Scan(ctx, g, func(_, _ []byte) error { return nil }); err != nil {
			return err
		}
	}
	return nil
}

func (b *Backup) page(ctx context.Context, seal *offsite.Key, name string) (*pb.BackupPage, error) {
	key := path.Join(b.folder, name)
	data, err := b.source.Get(ctx, key, nil)
	if store.Is(err, store.KindNotFound) {
		return nil, damaged(b.source.Where(key), errors.New("it is missing"))
	}
	if err != nil {
		return nil, err
	}
	if data, err = seal.Unpack(nil, data, b.ID+"/"+name); err != nil {
		return nil, damaged(b.source.Where(key), errChecksum)
	}
	page := &pb.BackupPage{}
	return page, proto.Unmarshal(data, page)
}
