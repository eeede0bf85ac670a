package efs

import (
	"cmp"
	"net/http"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
)

// replication is one on the wire.
type replication struct {
	SourceFileSystemId          string
	SourceFileSystemRegion      string
	SourceFileSystemArn         string
	OriginalSourceFileSystemArn string
	SourceFileSystemOwnerId     string
	CreationTime                float64
	Destinations                []destination
}

// destination is the replica.
type destination struct {
	Status                  string
	StatusMessage           string `json:",omitempty"`
	FileSystemId            string
	Region                  string
	OwnerId                 string
	LastReplicatedTimestamp float64 `json:",omitempty"`
}

// replicationOf tells how a replication fares; nil if there is none that has both filesystems.
func (q *request) replicationOf(f *catalog.Filesystem) (*replication, error) {
	p, err := q.cfg.Files.Progress(q.Context(), f)
	if err != nil || p == nil || p.From == nil || p.To == nil {
		return nil, err
	}
	d := destination{Status: "ENABLED", StatusMessage: p.Waits, FileSystemId: p.To.ID(), Region: q.cfg.Region, OwnerId: iam.AccountID(p.To.Owner)}
	if p.Shown != 0 {
		d.LastReplicatedTimestamp = seconds(p.Shown.Std())
	}
	switch {
	case p.Ending:
		d.Status = "DELETING"
	case p.Waits != "":
		d.Status = "ERROR"
	case p.Shown == 0:
		d.Status = "ENABLING"
	}
	arn := p.From.ARN(q.cfg.Region)
	return &replication{
		SourceFileSystemId: p.From.ID(), SourceFileSystemRegion: q.cfg.Region, SourceFileSystemArn: arn, OriginalSourceFileSystemArn: arn,
		SourceFileSystemOwnerId: iam.AccountID(p.From.Owner), CreationTime: seconds(p.Created.Std()), Destinations: []destination{d},
	}, nil
}

func noReplication(f *catalog.Filesystem) error {
	return &access.Error{Status: http.StatusNotFound, Code: "ReplicationNotFound", Message: "File system '" + f.ID() + "' has no replication configuration."}
}

func describeReplications(q *request) (any, error) {
	all, err := q.replicated()
	if err != nil {
		return nil, err
	}
	all, next, err := page(q, "MaxResults", "NextToken", all, func(f *catalog.Filesystem) string { return f.Name })
	if err != nil {
		return nil, err
	}
	out := struct {
		Replications []*replication
		NextToken    string `json:",omitempty"`
	}{[]*replication{}, next}
	for _, f := range all {
		x, err := q.replicationOf(f)
		if err != nil {
			return nil, err
		}
		if x != nil {
			out.Replications = append(out.Replications, x)
		}
	}
	if id := q.Query.Get("FileSystemId"); id != "" && len(out.Replications) == 0 && len(all) > 0 {
		return nil, noReplication(all[0])
	}
	return out, nil
}

// replicated returns the filesystem that is asked for, else all of the account's that are
// replicated.
func (q *request) replicated() ([]*catalog.Filesystem, error) {
	if id := q.Query.Get("FileSystemId"); id != "" {
		f, err := q.find(id)
		return []*catalog.Filesystem{f}, err
	}
	all, err := q.list("file-system/*")
	return filter(all, func(f *catalog.Filesystem) bool {
		s, err := f.Settings()
		return err == nil && s.Replication != nil
	}), err
}

// wanted is a destination that is asked for.
type wanted struct{ Region, AvailabilityZoneName, KmsKeyId, FileSystemId, RoleArn string }

func createReplication(q *request) (any, error) {
	var in struct{ Destinations []wanted }
	if err := q.body(&in); err != nil {
		return nil, err
	}
	if len(in.Destinations) != 1 {
		return nil, invalid("A file system can have only one destination.")
	}
	name, err := q.replicaName(&in.Destinations[0])
	if err != nil {
		return nil, err
	}
	f, err := q.ops.Replicate(q.caller, q.named(q.id), name)
	if err != nil {
		return nil, err
	}
	return q.replicationOf(f)
}

func invalid(message string) error {
	return &access.Error{Status: http.StatusBadRequest, Code: "ValidationException", Message: message}
}

// replicaName returns the name of the existing filesystem that is wanted as the replica, or "".
func (q *request) replicaName(d *wanted) (string, error) {
	switch {
	case d.Region != "" && d.Region != q.cfg.Region:
		return "", invalid("Cairn replicates within the cluster: Region can only be " + q.cfg.Region + ".")
	case d.AvailabilityZoneName != "":
		return "", &access.Error{Status: http.StatusBadRequest, Code: "UnsupportedAvailabilityZone", Message: "A filesystem spans all zones. Omit AvailabilityZoneName."}
	case d.KmsKeyId != "" || d.RoleArn != "":
		return "", invalid("Omit KmsKeyId and RoleArn: the replica uses the encryption of its source, and no role is needed.")
	case d.FileSystemId == "":
		return "", nil
	}
	to, err := q.ops.Find(q.caller, q.named(d.FileSystemId), nil, fileops.ActionReplicationWrite)
	if err == nil {
		err = fileops.Usable(to)
	}
	if err != nil {
		return "", err
	}
	s, err := to.Settings()
	if err == nil && !s.Unprotected {
		err = conflict("ConflictException", "File system '"+to.ID()+"' is protected: set its ReplicationOverwriteProtection to DISABLED.")
	}
	return to.Name, err
}

func conflict(code, message string) error {
	return &access.Error{Status: http.StatusConflict, Code: code, Message: message}
}

func deleteReplication(q *request) (any, error) {
	if mode := q.Query.Get("deletionMode"); mode != "" && mode != "ALL_CONFIGURATIONS" {
		return nil, bad("deletionMode can only be ALL_CONFIGURATIONS: both file systems are in this cluster.")
	}
	return nil, q.ops.EndReplication(q.caller, q.named(q.id), func(f *catalog.Filesystem) error {
		s, err := f.Settings()
		if err == nil && s.Replication == nil {
			err = noReplication(f)
		}
		return cmp.Or(fileops.Usable(f), err)
	})
}

// protection says whether a filesystem may become a replica.
type protection struct{ ReplicationOverwriteProtection string }

const (
	enabled     = "ENABLED"
	disabled    = "DISABLED"
	replicating = "REPLICATING"
)

// protectionOf returns how protected a filesystem is.
func (q *request) protectionOf(f *catalog.Filesystem, s *catalog.Settings) (protection, error) {
	r, err := q.cfg.Files.Rows(f).Replica(q.Context())
	switch {
	case err != nil:
		return protection{}, err
	case r.Of != 0:
		return protection{replicating}, nil
	case s.Unprotected:
		return protection{disabled}, nil
	}
	return protection{enabled}, nil
}

func putProtection(q *request) (any, error) {
	var in protection
	if err := q.body(&in); err != nil {
		return nil, err
	}
	f, err := q.usable(q.id)
	if err != nil {
		return nil, err
	}
	if want := in.ReplicationOverwriteProtection; want != enabled && want != disabled {
		return nil, bad("ReplicationOverwriteProtection must be ENABLED or DISABLED.")
	}
	r, err := q.cfg.Files.Rows(f).Replica(q.Context())
	if err == nil && r.Of != 0 {
		err = conflict("ReplicationAlreadyExists", "File system '"+f.ID()+"' is a replica.")
	}
	if err != nil {
		return nil, err
	}
	return in, q.cfg.Files.Change(q.Context(), f, func(s *catalog.Settings) error {
		s.Unprotected = in.ReplicationOverwriteProtection == disabled
		return nil
	})
}
