// Package single restores one bucket, volume or filesystem of an off-site point into the running
// cluster, under a new name.
//
// The point's blob ids may still be in use or have tombstones, and its keys are bound to the old
// resource. So the services read the point as a store of its own, with the keys that it has, and
// write a copy. Nothing that exists is changed.
//
// A restore runs as its caller, who must be allowed to create the copy and to read the original: both as
// the point has it and as it is now, if it still exists.
package single

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"sync"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/pointstore"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/verify"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// Cluster is the services that get the copy.
type Cluster struct {
	Store      store.Store
	Machines   []store.Machine
	ClusterKey [32]byte
	RootKeys   rootkey.Ring
	Region     string
	IAM        *iam.Service
	Keys       *kms.Service
	BucketKeys *sse.Keys
	Volumes    *control.Service
	VolumeOps  *volumeops.Service
	Files      *catalog.Catalog
	FileOps    *fileops.Service
	S3         *gateway.Server // nil if the node has no S3 listener
	Logger     *slog.Logger
}

// restorer carries out one request.
type restorer struct {
	*Cluster
	client.OffsiteRestoreRequest
	opened
	caller *caller.Caller
	meter  *record.Meter

	mu      sync.Mutex
	result  client.OffsiteRestored
	objects map[string]*archive.Damage
}

// Restore copies a resource. Damaged parts are left out and named in the result. It also returns
// the damaged objects of the target.
func (c *Cluster) Restore(by *caller.Caller, point *archive.Point, x client.OffsiteRestoreRequest, meter *record.Meter) (*client.OffsiteRestored, []*archive.Damage, error) {
	if !slices.Contains([]string{"bucket", "volume", "filesystem"}, x.Kind) || x.Name == "" || x.NewName == "" {
		return nil, nil, store.Errorf(store.KindInvalid, "restore", "give a name, a new name, and bucket, volume or filesystem as the kind")
	}
	point.ConfirmDamage(true)
	from, err := c.open(by.Context(), point)
	if err != nil {
		return nil, nil, err
	}
	r := &restorer{Cluster: c, OffsiteRestoreRequest: x, opened: from, caller: by, meter: meter, objects: map[string]*archive.Damage{}}
	if err := r.run(); err != nil {
		return nil, nil, err
	}
	r.result.Point = string(point.ID)
	r.result.Items = meter.Read().Items
	r.result.Bytes = meter.Read().Bytes
	return &r.result, slices.Collect(maps.Values(r.objects)), nil
}

// Refused returns the resources of a list, as KIND/NAME, that a dry run refuses to restore whole as NAME-restored.
func (c *Cluster) Refused(by *caller.Caller, point *archive.Point, list *client.OffsiteContents) (refused []string, _ error) {
	from, err := c.open(by.Context(), point)
	if err != nil {
		return nil, err
	}
	for kind, names := range map[string][]string{"bucket": list.Buckets, "volume": list.Volumes, "filesystem": list.Filesystems} {
		for _, name := range names {
			r := &restorer{Cluster: c, opened: from, caller: by.Viewer(), objects: map[string]*archive.Damage{}}
			r.OffsiteRestoreRequest = client.OffsiteRestoreRequest{Kind: kind, Name: name, NewName: name + "-restored"}
			r.caller.DryRun()
			if store.Is(r.run(), store.KindDenied) {
				refused = append(refused, kind+"/"+name)
			}
		}
	}
	slices.Sort(refused)
	return refused, nil
}

// opened is a point that the services can read.
type opened struct {
	point      *archive.Point
	source     *pointstore.Store
	sourceKeys *kms.Service
}

func (c *Cluster) open(ctx context.Context, point *archive.Point) (opened, error) {
	contents, err := point.Open(ctx)
	if err != nil {
		return opened{}, err
	}
	source := pointstore.New(contents, c.Machines)
	keys := kms.New(source, c.ClusterKey, c.RootKeys...)
	keys.Live = c.Keys
	return opened{point, source, keys}, nil
}

func (r *restorer) run() error {
	kinds := map[string]func(context.Context) error{"bucket": r.bucket, "volume": r.volume, "filesystem": r.filesystem}
	return kinds[r.Kind](r.caller.Context())
}

// owner returns the account for the copy: the original's, or root if that was deleted. For a caller who
// does not reach that account, the original does not exist.
func (r *restorer) owner(ctx context.Context, original string) (iam.Account, error) {
	if !r.caller.Reaches(original) {
		return iam.Account{}, r.absent(r.Kind, r.Name)
	}
	account, err := r.IAM.Find(ctx, original)
	if store.Is(err, store.KindNotFound) {
		r.result.Notes = append(r.result.Notes, "the original's account is gone, so the copy belongs to root and has no tags")
		account, err = r.IAM.Find(ctx, iam.RootAccount)
	}
	r.result.Account = account.Name
	return account, err
}

// proceed ends the authorization, and returns the context in which to copy.
func (r *restorer) proceed() (context.Context, error) { return r.caller.Context(), r.caller.Proceed() }

func (r *restorer) copied(bytes int64) { r.meter.Add(1, bytes) }

func (r *restorer) damaged(what string, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if damage := archive.DamageOf(err); damage != nil {
		err = damage
		if len(r.objects) < verify.MaxNamed {
			r.objects[damage.Name] = damage
		}
	}
	r.result.Faults++
	if len(r.result.Damaged) < verify.MaxNamed {
		r.result.Damaged = append(r.result.Damaged, fmt.Sprintf("%s: %v", what, err))
	}
}

// notInPoint words the error of a search in the point.
func (r *restorer) notInPoint(what, name string, err error) error {
	if !store.Is(err, store.KindNotFound) {
		return err
	}
	return r.absent(what, name)
}

func (r *restorer) absent(what, name string) error {
	where := ""
	if r.caller.Scope() != "" {
		where = " in the root account, and you may not restore those of others"
	}
	return &store.Error{
		Op: "restore", Kind: store.KindNotFound, Err: fmt.Errorf("point %s has no %s %q%s", r.point.ID, what, name, where),
		Hint: "if it was deleted before, choose an earlier point of `cairn offsite list` with --point",
	}
}

func (r *restorer) nameTaken() error {
	return &store.Error{Op: "restore into " + r.Kind, Kind: store.KindExists, Resource: strconv.Quote(r.NewName), Hint: "choose a new name, or delete it first"}
}
