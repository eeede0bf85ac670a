package console

import (
	"cmp"
	"strings"

	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
	"github.com/cairn-storage/cairn/store"
)

func (v *visit) inspector() *backend.Inspector { return v.console.inspector.Load() }

// inspect returns the properties of a bucket. They are zero where S3 will reject every request: for a
// missing bucket, and for another account's directory.
func (v *visit) inspect(bucket string) (backend.Bucket, error) {
	if v.inspector() == nil {
		return backend.Bucket{}, backend.ErrNotServed
	}
	b, err := v.inspector().Bucket(v.ctx, bucket)
	if store.Is(err, store.KindNotFound) || b.Exposed() && b.Owner != v.who.CanonicalID && !v.operator {
		return backend.Bucket{}, nil
	}
	return b, err
}

// isExposed reports whether a bucket is known to be a directory of a filesystem.
func (v *visit) isExposed(bucket string) bool {
	b, err := v.inspect(bucket)
	return err == nil && b.Exposed()
}

// unlessExposed withdraws the offer of a route for buckets that are directories.
func (r Route) unlessExposed() Route {
	return r.to(func(v *visit, t target) bool { return !v.isExposed(t.parts["bucket"]) && r.offer(v, t) })
}

// filesystemBehind returns words for the filesystem of the route's bucket, or "" for an ordinary bucket.
// They have its name if the user may read that.
func (v *visit) filesystemBehind() (string, error) {
	b, err := v.inspect(v.part("bucket"))
	if err != nil || !b.Exposed() {
		return "", err
	}
	f, err := v.Admin.GetFilesystem(v.ctx, b.Filesystem)
	if err != nil {
		return "a filesystem", nil
	}
	return "the filesystem " + f.Name, nil
}

// deletionWarning says what else a deletion in the route's bucket affects, and what can undo it.
func (v *visit) deletionWarning() (string, error) {
	filesystem, err := v.filesystemBehind()
	files := " This deletes files of " + filesystem + ", also for all its mounts. Only its snapshots or its trash can restore them." + notObjects
	versions := strings.TrimSuffix(" Only versions that the bucket keeps can be restored. "+v.suspensionWarning("a deletion"), " ")
	return cmp.Or(when(filesystem != "", files), versions), err
}

func (v *visit) exposedSettings(filesystem string) *ui.Page {
	page := v.bucketPage(ui.Card{Title: "Exposed directory", Body: ui.P(
		"The objects of this bucket are files of " + filesystem + ", and count towards its usage. The bucket has no versioning, policy or rules.",
	)})
	page.Actions = []ui.Link{danger("Delete the bucket", bucketURL(v.part("bucket"))+"/delete")}
	return page
}
