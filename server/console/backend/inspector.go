package backend

import (
	"context"
	"math"
	"path"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/objectapi/usage"
	"github.com/cairn-storage/cairn/server/filebucket"
	"github.com/cairn-storage/cairn/store"
)

// Inspector reads the state that would make a request fail, which the user's policies may hide.
// It checks no permission, so use its results only to warn, to reject an action, to leave one out,
// or to keep an object's protection.
type Inspector struct {
	iam   *iam.Service
	files *catalog.Catalog
	keys  *sse.Keys
	meter usage.Accounts
}

// NewInspector returns the inspector of a cluster.
func NewInspector(s store.Store, accounts *iam.Service, files *catalog.Catalog, keys *sse.Keys) *Inspector {
	return &Inspector{accounts, files, keys, usage.Accounts{Buckets: bucket.NewRegistry(s), Objects: objects.NewClient(s)}}
}

// Bucket has the properties that decide which actions a bucket supports.
type Bucket struct {
	Owner         string
	Versioned     bool // now or earlier
	Suspended     bool // of versioning
	Lockable      bool
	DefaultsToKMS bool
	Filesystem    string // the ID, if the bucket is an exposed directory

	ns  store.NS
	dir machine.Ino
}

// Exposed reports whether the bucket's objects are files of a filesystem.
func (b Bucket) Exposed() bool { return b.Filesystem != "" }

// Bucket returns the properties of a bucket.
func (i *Inspector) Bucket(ctx context.Context, name string) (Bucket, error) {
	b, err := i.meter.Buckets.Lookup(ctx, name)
	if err != nil {
		return Bucket{}, err
	}
	if !b.Has(bucket.FieldDirectory) {
		encryption, err := sse.Setting.Of(b)
		if err != nil {
			return Bucket{}, err
		}
		versioning, err := bucket.Versioning.Of(b)
		return Bucket{
			Owner: b.Owner, Versioned: b.Has(bucket.FieldVersioning), Suspended: versioning != nil && versioning.Status != bucket.Enabled,
			Lockable: b.Has(bucket.FieldLock), DefaultsToKMS: encryption != nil && encryption.Mode == sse.KMS, ns: b.NS(),
		}, err
	}
	d, err := filebucket.Decode(b.Doc(bucket.FieldDirectory))
	if err != nil {
		return Bucket{}, err
	}
	return Bucket{Owner: b.Owner, Filesystem: (&catalog.Filesystem{NS: d.FS}).ID(), dir: d.Dir}, nil
}

// Record returns a version of an object, or the current one if version is empty. That of a file is
// empty: a file has no tags, lock or key.
func (i *Inspector) Record(ctx context.Context, b Bucket, key, version string) (_ *objects.Record, err error) {
	if b.Exposed() {
		return &objects.Record{}, nil
	}
	var window objects.Window
	if version != "" {
		window.Of, err = objects.ParseVersionID(version)
	}
	if err != nil {
		return nil, err
	}
	object, err := i.meter.Objects.Get(ctx, b.ns, key, window)
	if err != nil {
		return nil, err
	}
	return &object.Record, nil
}

// NullVersion returns the internal ID of a key's version null, and whether that is the current one.
// The ID is nil if there is no such version, or if it is a delete marker.
func (i *Inspector) NullVersion(ctx context.Context, b Bucket, key string) (id *objects.VersionID, current bool, _ error) {
	null, err := i.meter.Objects.Get(ctx, b.ns, key, objects.Window{Of: objects.NullVersion})
	if store.Is(err, store.KindNotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	record, err := i.meter.Objects.Head(ctx, b.ns, key)
	if store.Is(err, store.KindNotFound) {
		return &null.Version, false, nil
	}
	return &null.Version, err == nil && !record.Versioned, err
}

// Room is how much more the quotas admit.
type Room struct{ Bytes, Items int64 }

func remaining[N int64 | uint64](limit, used N) int64 {
	if limit == 0 {
		return math.MaxInt64
	}
	return int64(min(limit-min(used, limit), math.MaxInt64))
}

// RoomInBucket returns the room in a folder of a bucket.
func (i *Inspector) RoomInBucket(ctx context.Context, b Bucket, folder string) (Room, error) {
	if b.Exposed() {
		return i.RoomInDirectory(ctx, b.Filesystem, b.dir, folder)
	}
	account, err := i.iam.Settings(ctx, b.Owner)
	if err != nil {
		return Room{}, err
	}
	var used usage.Count
	if account.Quota.Bytes > 0 || account.Quota.Objects > 0 {
		used, _, err = i.meter.Counted(ctx, b.Owner) // S3 also goes by a partial count
	}
	return Room{remaining(account.Quota.Bytes, used.Bytes), remaining(account.Quota.Objects, used.Objects)}, err
}

// RoomForMove returns the free space under the quotas that apply to the destination but not to the source.
// Both paths are empty or end with a slash. The destination need not exist yet.
func (i *Inspector) RoomForMove(ctx context.Context, filesystem, from, to string) (room Room, limited bool, _ error) {
	f, err := i.files.Find(ctx, filesystem)
	if err != nil {
		return Room{}, false, err
	}
	unlimited := Room{math.MaxInt64, math.MaxInt64}
	room = unlimited
	var missing uint64 // folders that the move creates
	for ; !strings.HasPrefix(from, to); to, _ = path.Split(strings.TrimSuffix(to, "/")) {
		space, err := i.files.Space(ctx, f, to)
		if store.Is(err, store.KindNotFound) {
			missing++
			continue
		}
		if err != nil {
			return Room{}, false, err
		}
		room.Bytes = min(room.Bytes, remaining(space.Limit.Bytes, space.Used.Bytes))
		room.Items = min(room.Items, remaining(space.Limit.Inodes, missing+space.Used.Inodes-1)) // without the directory itself
	}
	return room, room != unlimited, nil
}

// UsageOf returns what a file or tree counts towards quotas.
func (i *Inspector) UsageOf(ctx context.Context, filesystem, at string) (machine.Usage, error) {
	f, err := i.files.Find(ctx, filesystem)
	if err != nil {
		return machine.Usage{}, err
	}
	space, err := i.files.Space(ctx, f, at)
	return space.Used, err
}

// RoomInDirectory returns the room that the quotas of directories leave in a folder below top. The
// folder need not exist yet.
func (i *Inspector) RoomInDirectory(ctx context.Context, filesystem string, top machine.Ino, folder string) (Room, error) {
	f, err := i.files.Find(ctx, filesystem)
	if err != nil {
		return Room{}, err
	}
	at, err := i.files.PathOf(ctx, f, top)
	if err != nil {
		return Room{}, err
	}
	at = path.Join(at, path.Clean("/"+folder))
	dir, err := i.files.Directory(ctx, f, at)
	for store.Is(err, store.KindNotFound) && at != "/" {
		at = path.Dir(at)
		dir, err = i.files.Directory(ctx, f, at)
	}
	if err != nil {
		return Room{}, err
	}
	space, err := i.files.Rows(f).SpaceAt(ctx, dir.Ino, machine.Root)
	if err != nil {
		return Room{}, err
	}
	return Room{remaining(space.Limit.Bytes, space.Used.Bytes), remaining(space.Limit.Inodes, space.Used.Inodes)}, nil
}
