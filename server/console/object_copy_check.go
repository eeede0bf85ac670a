package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
)

func (r *relocation) inspectBuckets() (err error) {
	r.source, err = r.inspect(r.part("bucket"))
	if err != nil {
		return err
	}
	r.noRename.Store(!r.renames()) // a policy could deny the attempt, although it allows the copy
	r.destination, err = r.inspect(r.bucket)
	return err
}

// renames reports whether S3 moves the objects without copying them.
func (r *relocation) renames() bool {
	return r.move && r.bucket == r.part("bucket") && !r.source.Versioned
}

func (r *relocation) check(e entry) error {
	from, to := r.ends(e)
	switch {
	case from.bucket == to.bucket && r.selected.contains(to.key):
		return errOntoItself
	case r.move && r.source.Exposed() && r.destination.Exposed():
		return conflict("Moving %s through S3 would lose its owner, mode and links. Move it on the filesystem's page, or on a mount.", from.key)
	case len(to.key) > maxKey:
		return invalid("The new key of %s would have more than %d bytes.", from.key, maxKey)
	}
	head, err := from.checkReadable()
	if err != nil {
		return err
	}
	tags, err := r.copiedTags(from)
	if err != nil {
		return err
	}
	for _, p := range r.permissions(e, head, tags) { // S3 checks them before it finds that a name is taken
		if err := p.check(); err != nil {
			return err
		}
	}
	if r.destination.Exposed() {
		err = r.checkPath(e, to)
	}
	if err != nil {
		return err
	}
	found, err := to.find()
	switch {
	case err != nil, len(found) > 0 && (e.isMarker() || r.taken == "skip"):
		return err
	case len(found) > 0 && r.taken == "stop":
		return exists(to.address())
	}
	if r.source.Suspended || r.destination.Suspended {
		if err := r.checkKeepsVersions(from, to); err != nil {
			return err
		}
	}
	r.count(e, found)
	return r.checkCopy(from, head, len(tags) > 0)
}

// copiedTags returns the tags that a copy of the object gets.
func (r *relocation) copiedTags(from object) ([]types.Tag, error) {
	if r.renames() && !isFolder(from.key) {
		return nil, nil
	}
	tagged, err := r.inspector().Tagged(r.ctx, r.source, from.key) // HEAD tells only those who may read the tags
	if err != nil || !tagged {
		return nil, err
	}
	if err := from.needs("s3:GetObjectTagging"); err != nil {
		return nil, err
	}
	out, err := r.S3.GetObjectTagging(r.ctx, &s3.GetObjectTaggingInput{Bucket: &from.bucket, Key: &from.key})
	if err != nil {
		return nil, err
	}
	return out.TagSet, nil
}

// checkCopy finds the obstacles that depend on the object's attributes.
func (r *relocation) checkCopy(from object, head *s3.HeadObjectOutput, tagged bool) error {
	plain := !tagged && head.SSEKMSKeyId == nil && head.WebsiteRedirectLocation == nil && className(string(head.StorageClass)) == "Standard"
	switch {
	case r.renames():
		return nil
	case r.move && locked(head):
		return conflict("%s is under retention or a legal hold, which would not move with it. Copy it instead.", from.key)
	case !plain && r.destination.Exposed():
		return unfitForDirectory(from.key, "has tags, a class, a redirect or a KMS key")
	case head.SSEKMSKeyId != nil:
		return r.foresee("kms:GenerateDataKey", *head.SSEKMSKeyId, "kms:ViaService=s3."+r.console.cfg.Region+".amazonaws.com")
	}
	return nil
}

func unfitForDirectory(key, reason string) error {
	return conflict("The destination is a directory of a filesystem. It cannot take %s, which %s.", key, reason)
}

func isPath(key string) bool {
	return !slices.ContainsFunc(strings.Split(key, "/"), func(name string) bool {
		return name == "" || name == "." || name == ".." || len(name) > machine.MaxName
	})
}

// checkPath rejects a key that a filesystem cannot have. There, no name is both a file and a folder.
func (r *relocation) checkPath(e entry, to object) error {
	if !isPath(strings.TrimSuffix(to.key, when(e.isMarker(), "/"))) {
		return unfitForDirectory(e.key, "would not have a valid path")
	}
	if !e.isMarker() {
		there, err := r.currentObjects(to.bucket, to.key+"/", "/", "", 1)
		var coming listing
		if err == nil && r.selected.contains(e.key+"/") {
			coming, err = r.objectsAt(e.key+"/", "", 1)
		}
		if err != nil || len(there.entries)+len(coming.entries) > 0 {
			return cmp.Or(err, unfitForDirectory(e.key, "has the name of a folder"))
		}
	}
	for end := strings.LastIndex(to.key, "/"); end > 0; end = strings.LastIndex(to.key, "/") {
		to.key = to.key[:end]
		if _, checked := r.parents.LoadOrStore(to.key, true); checked {
			break
		}
		found, err := to.find()
		if err != nil {
			return unless(err, "AccessDenied") // it is above the user's folder
		}
		if len(found) > 0 {
			return unfitForDirectory(e.key, "needs a folder in place of the file "+to.key)
		}
	}
	return nil
}

// demand is the quota that copies need. A copy also needs room for the object that it then frees.
type demand struct {
	Bytes, Items           int64 // that stay in use
	BriefBytes, BriefItems int64 // the most that one copy frees
}

func (d *demand) add(more demand) {
	d.Bytes += more.Bytes
	d.Items += more.Items
	d.BriefBytes = max(d.BriefBytes, more.BriefBytes)
	d.BriefItems = max(d.BriefItems, more.BriefItems)
}

func (d *demand) checkAgainst(room backend.Room) error {
	bytes := d.Bytes + d.BriefBytes
	items := d.Items + d.BriefItems
	if bytes <= room.Bytes && items <= room.Items {
		return nil
	}
	return conflict("This needs room for at least %s in %s, which would exceed a quota. Select less, delete something, or ask for a larger quota.", ui.Bytes(bytes), ui.Counted(items, "item"))
}

// count adds the demand of an object, which may replace another.
func (r *relocation) count(e entry, replaced []entry) {
	sameQuota := r.source.Owner == r.destination.Owner && !r.source.Exposed() && !r.destination.Exposed()
	d := demand{Bytes: e.size, Items: 1}
	switch {
	case r.renames() && !e.isMarker():
		return
	case r.move && sameQuota && !r.source.Versioned:
		d = demand{BriefBytes: e.size, BriefItems: 1}
	case len(replaced) > 0 && !r.destination.Versioned:
		freed := min(e.size, replaced[0].size)
		d = demand{Bytes: e.size - freed, BriefBytes: freed, BriefItems: 1}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.demand.add(d)
}

// checkQuota adds this submission's demand to that of the earlier ones, and checks the sum.
func (r *relocation) checkQuota(total *demand) error {
	if r.demand == (demand{}) {
		return nil
	}
	total.add(r.demand)
	room, err := r.inspector().RoomInBucket(r.ctx, r.destination, r.to)
	return cmp.Or(err, total.checkAgainst(room))
}
