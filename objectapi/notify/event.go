package notify

import (
	"cmp"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/machine"
)

// kind is what is fixed for all events of a name.
type kind struct {
	version string // of the record
	// detailType and reason are EventBridge's words; it is not told of an event without the first.
	detailType, reason string
}

// kinds are the events by their names without "s3:" ("Event notification types and
// destinations" and "EventBridge event message structure" in AWS's S3 User Guide).
var kinds = map[string]kind{
	"ObjectCreated:Put":                     {"2.1", "Object Created", "PutObject"},
	"ObjectCreated:Post":                    {"2.1", "Object Created", "POST Object"},
	"ObjectCreated:Copy":                    {"2.1", "Object Created", "CopyObject"},
	"ObjectCreated:CompleteMultipartUpload": {"2.1", "Object Created", "CompleteMultipartUpload"},

	"ObjectRemoved:Delete":                    {"2.1", "Object Deleted", "DeleteObject"},
	"ObjectRemoved:DeleteMarkerCreated":       {"2.1", "Object Deleted", "DeleteObject"},
	"LifecycleExpiration:Delete":              {"2.3", "Object Deleted", "Lifecycle Expiration"},
	"LifecycleExpiration:DeleteMarkerCreated": {"2.3", "Object Deleted", "Lifecycle Expiration"},

	"ObjectRestore:Post":      {"2.1", "Object Restore Initiated", ""},
	"ObjectRestore:Completed": {"2.1", "Object Restore Completed", ""},
	"ObjectRestore:Delete":    {"2.3", "Object Restore Expired", ""},
	"LifecycleTransition":     {"2.3", "Object Storage Class Changed", ""},
	"IntelligentTiering":      {"2.3", "Object Access Tier Changed", ""},
	"ObjectAcl:Put":           {"2.3", "Object ACL Updated", ""},
	"ObjectTagging:Put":       {"2.3", "Object Tags Added", ""},
	"ObjectTagging:Delete":    {"2.3", "Object Tags Deleted", ""},

	"Replication:OperationFailedReplication":        {version: "2.2"},
	"Replication:OperationNotTracked":               {version: "2.2"},
	"Replication:OperationMissedThreshold":          {version: "2.2"},
	"Replication:OperationReplicatedAfterThreshold": {version: "2.2"},
	"ReducedRedundancyLostObject":                   {version: "2.1"},
}

// covers reports whether an event of a configuration, such as "s3:ObjectCreated:*", stands
// for the event of that name.
func covers(pattern, name string) bool {
	pattern, ok := strings.CutPrefix(pattern, "s3:")
	family, _, several := strings.Cut(name, ":")
	return ok && (pattern == name || several && pattern == family+":*")
}

// names are the events that changes raise. A change of a lock raises none.
var names = map[machine.ChangeKind]string{
	machine.Removed:        "ObjectRemoved:Delete",
	machine.Marked:         "ObjectRemoved:DeleteMarkerCreated",
	machine.Expired:        "LifecycleExpiration:Delete",
	machine.MarkedExpired:  "LifecycleExpiration:DeleteMarkerCreated",
	machine.RestoreBegun:   "ObjectRestore:Post",
	machine.Restored:       "ObjectRestore:Completed",
	machine.RestoreExpired: "ObjectRestore:Delete",
	machine.Transitioned:   "LifecycleTransition",
	machine.Tiered:         "IntelligentTiering",
	machine.ACLSet:         "ObjectAcl:Put",
	machine.TagsSet:        "ObjectTagging:Put",
	machine.TagsDeleted:    "ObjectTagging:Delete",

	machine.ReplicationFailed:    "Replication:OperationFailedReplication",
	machine.ReplicationOverdue:   "Replication:OperationMissedThreshold",
	machine.ReplicatedLate:       "Replication:OperationReplicatedAfterThreshold",
	machine.ReplicationUntracked: "Replication:OperationNotTracked",
}

// creations are the operations whose new objects are not told as a Put.
var creations = map[string]string{"PostObject": "Post", "CopyObject": "Copy", "CompleteMultipartUpload": "CompleteMultipartUpload"}

// nameOf returns the name of the event that a change raises, or "".
func nameOf(c *machine.Change) string {
	if c.Kind == machine.Created {
		return "ObjectCreated:" + cmp.Or(creations[c.Operation], "Put")
	}
	return names[c.Kind]
}
