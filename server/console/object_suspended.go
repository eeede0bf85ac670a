package console

import "cmp"

// While a bucket's versioning is suspended, each write or deletion of a key destroys its version with
// the ID null. These checks reject the actions that promise to keep it.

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

func (o object) replaceableVersion() (exists, current bool, _ error) {
	b, err := o.inspect(o.bucket)
	if err != nil || !b.Suspended {
		return false, false, err
	}
	return o.inspector().NullVersion(o.ctx, b, o.key)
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
