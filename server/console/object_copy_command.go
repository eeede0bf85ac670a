package console

import (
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
	if len(entries) == 0 || r.move && r.isExposed(r.part("bucket")) && r.isExposed(r.bucket) {
		return ""
	}
	var commands, probes []string
	for _, e := range entries {
		from, to := r.ends(e)
		command, removal := r.commandsFor(from, to)
		switch {
		case command == "":
			return ""
		case e.isMarker(): // folders merge
			command = allOf(ifAny([]string{to.probe()}, ":", command), removal)
		case r.taken == "skip":
			command = ifAny([]string{to.probe()}, sh("echo", "Skipped "+to.address()), allOf(command, removal))
		default:
			command = allOf(command, removal)
			probes = append(probes, to.probe())
		}
		commands = append(commands, command)
	}
	switch {
	case slices.ContainsFunc(entries, r.landsInSelection):
		return allOf("{ echo 'Choose another destination.' >&2; false; }", allOf(commands...))
	case isFolder(r.from) && r.from != r.selected.folder: // a rename
		return unlessTaken(allOf(commands...), sh("aws s3 ls", "s3://"+r.bucket+"/"+r.to))
	case r.taken == "stop" && len(entries) > 1: // a single copy has its own condition
		return unlessTaken(allOf(commands...), probes...)
	}
	return allOf(commands...)
}

func (r *relocation) landsInSelection(e entry) bool {
	from, to := r.ends(e)
	return from.bucket == to.bucket && r.selected.contains(to.key)
}

// fewEntries returns the selected objects, or nil if they are too many or cannot be listed.
func (r *relocation) fewEntries() (entries []entry) {
	for _, key := range r.selected.keys() {
		l := listing{entries: []entry{{key: key}}}
		var err error
		if isFolder(key) {
			l, err = r.objectsAt(key, "", maxSpelledOut)
		}
		entries = append(entries, l.entries...)
		if err != nil || l.next != "" || len(entries) > maxSpelledOut {
			return nil
		}
	}
	return entries
}

// commandsFor returns the commands that copy an object and, for a move, delete it. Both fail if the
// object's content has changed since. They are "" if there are none.
func (r *relocation) commandsFor(from, to object) (copying, removal string) {
	head, err := from.head()
	if err != nil || needsRestore(head) || r.move && locked(head) || r.checkKeepsVersions(from, to) != nil {
		return "", ""
	}
	removal = sh("aws s3api delete-object", from.flags(), flag("--if-match", aws.ToString(head.ETag)))
	return from.copyCommand(to, head, r.taken == "replace"), when(r.move, removal)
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
	return sh("aws s3api copy-object", to.flags(), "--copy-source", o.bucket+"/"+o.key+when(o.version != "", "?versionId="+o.version),
		flag("--copy-source-if-match", aws.ToString(head.ETag)), flag("--if-none-match", when(!replace, "*")), flag("--storage-class", head.StorageClass),
		flag("--server-side-encryption", when(head.SSEKMSKeyId != nil, head.ServerSideEncryption)), flag("--ssekms-key-id", aws.ToString(head.SSEKMSKeyId)),
		flag("--website-redirect-location", aws.ToString(head.WebsiteRedirectLocation)))
}

// caveat says how the command differs from the button.
func (r *relocation) caveat() string {
	return when(slices.ContainsFunc(r.selected.names, isFolder), "The commands name the objects that the folders have now, and fail at one whose content has changed.")
}
