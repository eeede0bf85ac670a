package console

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/machine"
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
	if err := r.checkWritable(e, head, tags); err != nil { // likewise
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
	if err := r.checkLeavesNoLock(from); err != nil {
		return err
	}
	r.count(e, found)
	return nil
}

func (r *relocation) checkLeavesNoLock(from object) error {
	if !r.move || !r.source.Lockable {
		return nil
	}
	return from.checkUnlocked(from.key, "That would not move with it. Copy it instead.")
}

// copiedTags returns the tags that a copy of the object gets.
func (r *relocation) copiedTags(from object) ([]types.Tag, error) {
	if r.renames() && !isFolder(from.key) {
		return nil, nil
	}
	return from.tags()
}

// checkWritable finds the obstacles that depend on the object's name and attributes.
func (r *relocation) checkWritable(e entry, head *s3.HeadObjectOutput, tags []types.Tag) error {
	from, to := r.ends(e)
	switch {
	case r.destination.Exposed():
		return r.checkFile(e, head, tags)
	case !r.renames() || e.isMarker():
		return from.checkEncryptable(to, head)
	case head.SSEKMSKeyId != nil:
		return to.keyProblem(r.inspector().CheckRewrap(r.asUser(), to.bucket, from.key, to.key))
	}
	return nil
}

// checkEncryptable fails if a copy of the object cannot be written because of its KMS key.
func (o object) checkEncryptable(to object, head *s3.HeadObjectOutput) error {
	kmsContext, err := o.encryptionContext(head)
	if err != nil {
		return err
	}
	kms := backend.KMSHeaders{Key: aws.ToString(head.SSEKMSKeyId), Context: kmsContext, BucketKey: aws.ToBool(head.BucketKeyEnabled)}
	inParts := aws.ToInt64(head.ContentLength) > maxCopy
	return to.keyProblem(o.inspector().CheckEncryption(o.asUser(), to.bucket, to.key, kms, inParts))
}

func (o object) keyProblem(err error) error {
	return when[error](err != nil, remark{o.address() + " cannot be encrypted with its KMS key.", err})
}

// asUser returns a context in which KMS decides as for the user's requests.
func (v *visit) asUser() context.Context { return iam.WithCaller(v.ctx, v.who, v.origin()) }

// checkFile rejects an object that cannot become a file or folder of the exposed directory.
func (r *relocation) checkFile(e entry, head *s3.HeadObjectOutput, tags []types.Tag) error {
	if head.SSEKMSKeyId != nil {
		return unfitForDirectory(e.key, "has a KMS key")
	}
	record := &machine.Record{Size: e.size}
	record.Redirect = aws.ToString(head.WebsiteRedirectLocation)
	record.StorageClass = when(head.StorageClass != types.StorageClassStandard, string(head.StorageClass))
	for name, value := range head.Metadata {
		record.User = append(record.User, machine.Pair{Name: name, Value: value})
	}
	for _, tag := range tags {
		record.Tags = append(record.Tags, machine.Pair{Name: aws.ToString(tag.Key), Value: aws.ToString(tag.Value)})
	}
	_, to := r.ends(e)
	if err := backend.CheckFile(to.key, record); err != nil {
		_, reason := describe(err)
		return conflict("The destination cannot take %s. %s", e.key, reason)
	}
	return r.checkPath(e, to)
}

func unfitForDirectory(key, reason string) error {
	return conflict("The destination is a directory of a filesystem. It cannot take %s, which %s.", key, reason)
}

// checkPath rejects a key that conflicts with others. In a filesystem, no name is both a file and a folder.
func (r *relocation) checkPath(e entry, to object) error {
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
