package console

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// maxSpelledOut is the most objects for which a copy or move has commands.
const maxSpelledOut = pageRows

// command is the relocation for the AWS CLI, or "" if that cannot do the same. It has commands for
// each object, because `aws s3 cp` and `mv` overwrite, drop KMS keys and classes, and leave empty folders.
func (r *relocation) command() string {
	entries := r.fewEntries()
	if len(entries) == 0 || !r.suitsCommands(entries) {
		return ""
	}
	var commands, probes []string
	for _, e := range entries {
		from, to := r.ends(e)
		head, err := from.head()
		if err != nil {
			return ""
		}
		command := r.commandFor(from, to, head)
		switch {
		case command == "":
			return ""
		case e.isMarker(): // folders merge
			removal := sh("aws s3api delete-object", from.flags(), flag("--if-match", aws.ToString(head.ETag)))
			command = ifAny([]string{to.probe()}, cmp.Or(when(r.move, "\n"+removal), ":"), command)
		case r.taken == "skip":
			command = ifAny([]string{to.probe()}, sh("echo", "Skipped "+to.address()), command)
		default:
			probes = append(probes, to.probe())
		}
		commands = append(commands, command)
	}
	switch {
	case isFolder(r.from) && r.from != r.selected.folder: // a rename
		return unlessTaken(allOf(commands...), sh("aws s3 ls", "s3://"+r.bucket+"/"+r.to))
	case r.taken == "stop" && len(entries) > 1: // a single copy has its own condition
		return unlessTaken(allOf(commands...), probes...)
	}
	return allOf(commands...)
}

// suitsCommands reports whether the button's check passes, and a move is an atomic rename. No condition
// that the AWS CLI can send with a deletion notices that tags have changed since the copy.
func (r *relocation) suitsCommands(entries []entry) bool {
	// A check counts and remembers what it has seen, so it needs a relocation of its own.
	trial := &relocation{visit: r.visit, renaming: r.renaming, selected: r.selected, bucket: r.bucket, move: r.move, taken: r.taken}
	if trial.inspectBuckets() != nil || r.move && !trial.renames() {
		return false
	}
	_, _, err := inLanes(entries, trial.check)
	return err == nil && trial.checkQuota(&demand{}) == nil
}

// fewEntries returns the selected objects, or nil if they are too many, are missing or cannot be listed.
func (r *relocation) fewEntries() (entries []entry) {
	for _, key := range r.selected.keys() {
		l, err := r.objectsAt(key, "", maxSpelledOut)
		entries = append(entries, l.entries...)
		if err != nil || l.next != "" || len(entries) > maxSpelledOut {
			return nil
		}
		if len(l.entries) == 0 && r.missing(key) != errSkipped {
			return nil
		}
	}
	return entries
}

// commandFor returns the command that renames or copies an object, or "" if there is none.
func (r *relocation) commandFor(from, to object, head *s3.HeadObjectOutput) string {
	if r.move {
		return sh("aws s3api rename-object", to.flags(), "--rename-source", "/"+from.source(), "--destination-if-none-match", "*")
	}
	return from.copyCommand(to, head, r.taken == "replace")
}

// probe is a command that succeeds if the object exists.
func (o object) probe() string { return sh("aws s3api head-object", o.flags()) }

// copyCommand is [object.copyTo] for the AWS CLI, or "" if one request cannot do it.
func (o object) copyCommand(to object, head *s3.HeadObjectOutput, replace bool) string {
	if aws.ToInt64(head.ContentLength) > maxCopy {
		return ""
	}
	if strings.Contains(o.key, "?versionId=") { // the AWS CLI would copy a version of another key
		return ""
	}
	kmsContext, err := o.encryptionContext(head)
	if err != nil || kmsContext != "" { // the command would have to show it, and S3 lets nobody read it
		return ""
	}
	copying := sh("aws s3api copy-object", to.flags(), "--copy-source", o.bucket+"/"+o.key+when(o.version != "", "?versionId="+o.version),
		flag("--copy-source-if-match", aws.ToString(head.ETag)), flag("--if-none-match", when(!replace, "*")), flag("--storage-class", head.StorageClass),
		to.encryptionFlags(head), flag("--website-redirect-location", aws.ToString(head.WebsiteRedirectLocation)))
	return to.unlessSuspended(o.unlessRekeyed(head, copying))
}

// caveat says how the command differs from the button.
func (r *relocation) caveat() string {
	return when(slices.ContainsFunc(r.selected.names, isFolder), "The commands name the objects that the folders have now"+when(!r.move, ", and fail at one whose content has changed")+".")
}
