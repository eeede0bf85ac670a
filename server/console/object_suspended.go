package console

import (
	"cmp"
	"context"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3api"
)

// While a bucket's versioning is suspended, each write or deletion of a key destroys its version with
// the ID null. These checks reject the actions that promise to keep it. Their requests also have a
// [machine.KeepNull], because the key and the bucket can change after the check.

// checkKeepsOldVersions fails if a write or deletion of the key would destroy an old version.
func (o object) checkKeepsOldVersions() error {
	exists, current, err := o.replaceableVersion()
	return cmp.Or(err, when(exists && !current, o.wouldLoseVersion()))
}

// checkKeepsOtherVersions fails if a write of the key would destroy any version but this one.
func (o object) checkKeepsOtherVersions() error {
	exists, _, err := o.replaceableVersion()
	return cmp.Or(err, when(exists && o.version != "null", o.wouldLoseVersion()))
}

// keepingOtherVersions returns a context whose writes destroy no version but this one.
func (o object) keepingOtherVersions() (context.Context, error) {
	b, err := o.inspect(o.bucket)
	var null *machine.VersionID
	if err == nil && b.Versioned && o.version == "null" {
		null, _, err = o.inspector().NullVersion(o.ctx, b, o.key)
	}
	except := cmp.Or(null, new(machine.NullVersion)) // no version has this as its internal ID
	return s3api.WithSafeguards(o.ctx, s3api.Safeguards{KeepNull: &machine.KeepNull{Except: *except}}), err
}

func (o object) replaceableVersion() (exists, current bool, _ error) {
	b, err := o.inspect(o.bucket)
	if err != nil || !b.Suspended {
		return false, false, err
	}
	null, current, err := o.inspector().NullVersion(o.ctx, b, o.key)
	return null != nil, current, err
}

func (o object) wouldLoseVersion() error {
	return conflict("Versioning of the bucket %s is suspended, so this would destroy the version null of %s. Enable versioning first.", o.bucket, o.key)
}

// checkKeepsVersions fails if copying or moving an object would destroy an old version at either end.
func (r *relocation) checkKeepsVersions(from, to object) error {
	err := to.checkKeepsOldVersions()
	if err == nil && r.move {
		err = from.checkKeepsOldVersions()
	}
	return err
}

// unlessSuspended returns a command that writes to the object's bucket only if it finds, when it runs,
// that versioning is not suspended. The AWS CLI cannot send a [machine.KeepNull].
// The result is "" if that would fail now.
func (o object) unlessSuspended(command string) string {
	b, err := o.inspect(o.bucket)
	switch {
	case err != nil, command == "", b.Suspended:
		return ""
	case b.Exposed(): // it never has versions
		return command
	case !o.may("s3:GetBucketVersioning", bucketARN(o.bucket)):
		return ""
	}
	safe := sh("aws s3api get-bucket-versioning", flag("--bucket", o.bucket), "--query", "Status", "--output", "json") + " | grep -E 'Enabled|null'"
	return allOf(ifAny([]string{safe}, ":", "echo 'Stopped: versioning is suspended or cannot be read, so this could destroy a version.' >&2; false"), command)
}

// suspensionWarning returns a sentence if an act can destroy versions in the route's bucket, or "". A
// user who may not read the bucket's versioning always gets it, with a condition.
func (v *visit) suspensionWarning(act string) string {
	loss := act + " permanently destroys the version null of the same name, even if that is an old version."
	x := v.decide("s3:GetBucketVersioning", bucketARN(v.part("bucket")))
	b, err := v.inspect(v.part("bucket"))
	if err != nil || x == nil || !x.Allowed {
		return "If versioning is suspended, " + loss
	}
	return when(b.Suspended, "Versioning is suspended, so "+loss+" To keep it, enable versioning first.")
}

// uploadWarning is for a listing, which does not warn of what cannot happen.
func (v *visit) uploadWarning() string {
	b, err := v.inspect(v.part("bucket"))
	if err == nil && !b.Suspended {
		return ""
	}
	return v.suspensionWarning("an upload")
}
