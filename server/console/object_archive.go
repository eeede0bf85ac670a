package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/server/console/ui"
)

func isArchiveClass(class string) bool { return class == "GLACIER" || class == "DEEP_ARCHIVE" }

// mayBeArchived reports whether only a HEAD can tell that the object is readable.
func (e entry) mayBeArchived() bool {
	return isArchiveClass(e.class) || e.class == "INTELLIGENT_TIERING"
}

func inArchive(h *s3.HeadObjectOutput) bool {
	return isArchiveClass(string(h.StorageClass)) || h.ArchiveStatus != ""
}

func needsRestore(h *s3.HeadObjectOutput) bool {
	return inArchive(h) && !strings.Contains(aws.ToString(h.Restore), `ongoing-request="false"`)
}

// archiveState says whether an archived object can be read. It is "" for any other.
func archiveState(h *s3.HeadObjectOutput) string {
	_, until, restored := strings.Cut(aws.ToString(h.Restore), "expiry-date=")
	switch {
	case !inArchive(h):
		return ""
	case restored:
		return "Restored until " + strings.Trim(until, `"`) + "."
	case h.Restore != nil:
		return "The object is being restored from the archive. It can be read when that is done."
	}
	return "The object is archived. Restore it to read, copy or move it."
}

// checkReadable returns the object's attributes, or the reason why its bytes cannot be read.
func (o object) checkReadable() (*s3.HeadObjectOutput, error) {
	if err := o.needs("s3:GetObject"); err != nil {
		return nil, err
	}
	h, err := o.head()
	switch {
	case err == nil && needsRestore(h):
		return nil, conflict("%s is archived. Restore it from the archive first, and wait until that is done.", o.key)
	case err == nil && h.SSEKMSKeyId == nil:
		return h, nil
	}
	// A response to HEAD has no message, and does not show that the KMS key works.
	out, reason := o.S3.GetObject(o.ctx, &s3.GetObjectInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version), Range: aws.String("bytes=0-0")})
	if reason == nil {
		out.Body.Close()
	}
	err = cmp.Or(unless(reason, "InvalidRange"), err) // an empty object has no range
	if err != nil {
		return nil, remark{o.key + " cannot be read" + when(o.version == "", ", so leave it out of the selection") + ".", o.readFailure(err)}
	}
	return h, nil
}

func unarchiveFields() []ui.Field {
	return []ui.Field{
		filled(needed("days", "Days to keep it readable", "Objects keep their class."), "7"),
		choice("tier", "Speed", "These are the times unless your operator has changed them.", option("Standard", "Standard: 3 hours, or 12 from the deep archive"),
			option("Expedited", "Expedited: 1 minute, not from the deep archive"), option("Bulk", "Bulk: 5 hours, or 48 from the deep archive")),
		positionField,
	}
}

func restoreRequest(in *input) types.RestoreRequest {
	days := in.small("days")
	if days < 1 {
		in.reject("days", "use 1 or more")
	}
	return types.RestoreRequest{Days: &days, GlacierJobParameters: &types.GlacierJobParameters{Tier: types.Tier(in.text("tier"))}}
}

func (o object) unarchive(request types.RestoreRequest) error {
	h, err := o.head()
	if err != nil || !inArchive(h) {
		return cmp.Or(err, errSkipped)
	}
	if h.ArchiveStatus != "" { // intelligent tiering brings it back for good
		request.Days = nil
	}
	_, err = o.S3.RestoreObject(o.ctx, &s3.RestoreObjectInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version), RestoreRequest: &request})
	return unless(err, "RestoreAlreadyInProgress")
}

func (o object) unarchiveCommand(request types.RestoreRequest) string {
	return sh("aws s3api restore-object", o.flags(), "--restore-request", cliJSON(request))
}

func unarchiveObject(v *visit) (*action, error) {
	o := v.object()
	return &action{title: "Restore from the archive", submit: "Restore", back: o.back(), fields: unarchiveFields(), plan: func(in *input) step {
		request := restoreRequest(in)
		check := func() error { return o.needs("s3:RestoreObject") }
		return step{command: when(check() == nil, o.unarchiveCommand(request)), done: "The restore has started.", check: check, run: func() error {
			err := o.unarchive(request)
			if err == errSkipped {
				return conflict("The object is not archived, and can be read as it is.")
			}
			return err
		}}
	}}, nil
}

func unarchiveObjects(v *visit, s selection) (*action, error) {
	return &action{title: "Restore", intro: ui.P("Archived objects become readable for some days."), fields: unarchiveFields(), plan: func(in *input) step {
		request := restoreRequest(in)
		command := s.commands(func(key string) string { return v.objectOf(entry{key: key}).unarchiveCommand(request) })
		return bulk{
			visit: v, keys: s.keys(), verb: "Began to restore", skipping: "not in an archive", missing: notFound,
			check: func(e entry) error {
				if e.class == "DEEP_ARCHIVE" && request.GlacierJobParameters.Tier == types.TierExpedited {
					return invalid("%s is in the deep archive, which has no expedited restore. Choose another speed.", e.key)
				}
				return v.objectOf(e).needs("s3:GetObject", "s3:RestoreObject")
			},
			change: func(e entry) error {
				if !e.mayBeArchived() {
					return errSkipped
				}
				return v.objectOf(e).unarchive(request)
			},
		}.stepWithTrial(in, when(!slices.ContainsFunc(s.names, isFolder), command)) // the AWS CLI cannot restore a folder
	}}, nil
}
