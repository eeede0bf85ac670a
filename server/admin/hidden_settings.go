package admin

import (
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
)

// deniedOn reports whether the caller lacks an EFS action on a filesystem. c may be nil.
func (c *check) deniedOn(f *catalog.Filesystem, action string) bool {
	return c != nil && c.who != nil && c.askEFS(f, "", efs+action) != nil
}

// hideSettings takes out of a description the settings for which EFS has an action of its own that
// the caller lacks. It names them, because a missing setting otherwise means that it is off.
func (c *check) hideSettings(f *catalog.Filesystem, x *client.Filesystem) {
	if c.deniedOn(f, "DescribeLifecycleConfiguration") {
		x.Lifecycle = nil
		x.Hidden = append(x.Hidden, "lifecycle")
	}
	if c.deniedOn(f, "DescribeBackupPolicy") {
		x.Backup = nil
		x.Hidden = append(x.Hidden, "backup")
	}
	if c.deniedOn(f, "DescribeReplicationConfigurations") {
		x.Replication = nil
		x.Hidden = append(x.Hidden, "replication")
	}
}
