// Package guard decides who may mount a filesystem, and holds each mount to what it may do. It
// runs at the nodes, which pass on what mounts send: a mount is not trusted.
//
// # Who may what
//
// [Guard.Enter] asks the policies of the caller and of the filesystem for ClientMount, ClientWrite
// and ClientRootAccess, with iam.Identity.Decide. The result is a [Mount], which the node seals into
// the mount's token, so that no node has to remember it. It has a reference to the caller, and
// [Guard.Review] decides by that again: what a token was allowed once does not count.
//
// A mount with all three and no access point may do everything in the filesystem, under whatever
// user numbers its machine says. Only what makes, limits and ends filesystems is refused, and data
// beyond the quota of the filesystem's account.
//
// # A mount that is confined
//
//   - Commands are done by the user of the access point, whoever they say has asked.
//   - All that is named by a number must be below the access point's directory. What has several
//     names needs one there, and a file that has none any more must have been made there.
//   - Bytes are asked for without permission by those who have opened a file. Here that is not
//     believed: the user must own the file, as with NFS, or have the permission.
//   - Blobs can be guessed. A node gives out those that it has told this mount of, in the map of
//     a file that it may read, and those that the mount has stored. One that it knows nothing of
//     is not found, and the mount asks for the map again: so it goes when it changes nodes.
//   - Sessions are the mount's own: they bear its name.
//
// What was allowed holds for [memory]: a change of the permissions of a file, or a file that is moved away,
// counts for a confined mount that long after.
package guard
