package efs

import (
	"regexp"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// fileSystem is a filesystem on the wire.
type fileSystem struct {
	OwnerId              string
	CreationToken        string
	FileSystemId         string
	FileSystemArn        string
	CreationTime         float64
	LifeCycleState       string
	Name                 string `json:",omitempty"`
	NumberOfMountTargets int
	SizeInBytes          size
	PerformanceMode      string
	Encrypted            bool
	KmsKeyId             string `json:",omitempty"`
	throughput
	Tags                 []catalog.Tag
	FileSystemProtection protection `json:",omitzero"`
}

// throughput is that of a filesystem.
type throughput struct {
	ThroughputMode               string
	ProvisionedThroughputInMibps float64 `json:",omitempty"`
}

// size is how many bytes of data there are, by their tiers. What the tiers have was counted some
// time ago.
type size struct {
	Value           uint64
	ValueInIA       uint64
	ValueInStandard uint64
	ValueInArchive  uint64
	Timestamp       float64
}

// seconds is a time as the API tells it.
func seconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }

func (q *request) arn(resource string) string { return catalog.ARN(q.cfg.Region, q.who(), resource) }

// view tells what there is of a filesystem.
func (q *request) view(f *catalog.Filesystem) (*fileSystem, error) {
	s, err := f.Settings()
	if err != nil {
		return nil, err
	}
	x := &fileSystem{
		OwnerId: iam.AccountID(f.Owner), CreationToken: f.Name, FileSystemId: f.ID(), FileSystemArn: f.ARN(q.cfg.Region),
		CreationTime: seconds(f.Created.Std()), LifeCycleState: "available", Name: nameOf(s.Tags), NumberOfMountTargets: len(s.Targets),
		PerformanceMode: generalPurpose, throughput: throughput{s.Throughput.Name(), s.Throughput.MiBps}, Tags: listed(s.Tags),
	}
	if s.MaxIO {
		x.PerformanceMode = maxIO
	}
	if e := s.Encryption; e != nil {
		x.Encrypted, x.KmsKeyId = true, q.cfg.Keys.ARN(q.Context(), q.cfg.Region, e.KeyID)
	}
	x.SizeInBytes.Timestamp = seconds(time.Now())
	if f.Deleting {
		x.LifeCycleState = "deleting"
		return x, nil
	}
	if x.FileSystemProtection, err = q.protectionOf(f, s); err != nil {
		return nil, err
	}
	all, err := q.cfg.Files.Space(q.Context(), f, "")
	if err != nil {
		return nil, err
	}
	t, err := q.cfg.Files.Tiers(q.Context(), f, all.Used.Bytes)
	n := &x.SizeInBytes
	n.Value, n.ValueInStandard, n.ValueInIA, n.ValueInArchive = all.Used.Bytes, t[machine.TierStandard], t[machine.TierIA], t[machine.TierArchive]
	return x, err
}

// The performance modes.
const (
	generalPurpose = "generalPurpose"
	maxIO          = "maxIO"
)

var validToken = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

func createFileSystem(q *request) (any, error) {
	var in struct {
		CreationToken   string
		PerformanceMode string
		Encrypted       bool
		KmsKeyId        string
		throughput
		AvailabilityZoneName string
		Backup               bool
		Tags                 []catalog.Tag
	}
	if err := q.body(&in); err != nil {
		return nil, err
	}
	if in.PerformanceMode == maxIO && in.ThroughputMode == "" {
		in.ThroughputMode = catalog.Bursting // the default of EFS, as ours does not go with it
	}
	limit, err := catalog.Throughput{}.With(in.ThroughputMode, in.ProvisionedThroughputInMibps)
	switch {
	case err != nil:
	case !validToken.MatchString(in.CreationToken) || strings.HasPrefix(in.CreationToken, "fs-"):
		err = bad(`CreationToken is the filesystem's name here: use 1 to 64 letters, digits and "._-", beginning with a letter or digit and not with "fs-".`)
	case in.PerformanceMode != "" && in.PerformanceMode != generalPurpose && in.PerformanceMode != maxIO:
		err = bad("PerformanceMode must be generalPurpose or maxIO.")
	case in.PerformanceMode == maxIO && !limit.Limited():
		err = bad("PerformanceMode maxIO cannot be combined with elastic throughput. Use generalPurpose, which is equally fast.")
	case !in.Encrypted && in.KmsKeyId != "":
		err = bad("Encrypted must be true if KmsKeyId is given.")
	case in.AvailabilityZoneName != "":
		err = &access.Error{Status: 400, Code: "UnsupportedAvailabilityZone", Message: "A filesystem spans all zones. Omit AvailabilityZoneName."}
	default:
		err = checkTags(in.Tags)
	}
	if err != nil {
		return nil, err
	}
	s := catalog.Settings{Tags: in.Tags, Throughput: limit, MaxIO: in.PerformanceMode == maxIO}
	if in.Backup {
		s.Backup = &catalog.BackupPolicy{Enabled: true}
	}
	f, fresh, err := q.ops.Create(q.caller, fileops.NewFilesystem{Name: in.CreationToken, Owner: q.who(), Settings: s, Encrypted: in.Encrypted, Key: in.KmsKeyId})
	if store.Is(err, store.KindExists) {
		return nil, q.taken(in.CreationToken, err)
	}
	if err == nil && !fresh {
		err = exists(f)
	}
	if err != nil {
		return nil, err
	}
	return q.view(f)
}

// taken is the error for a token that cannot have a filesystem now. The id is only told to
// its owner.
func (q *request) taken(token string, err error) error {
	f, ferr := q.cfg.Files.Find(q.Context(), token)
	if ferr == nil && f.Owner == q.who() {
		return exists(f)
	}
	return bad("%v", err)
}

func exists(f *catalog.Filesystem) error {
	message := "File system '" + f.ID() + "' already exists with creation token '" + f.Name + "'"
	if f.Deleting {
		message += ", and is being deleted"
	}
	return &access.Error{Status: 409, Code: "FileSystemAlreadyExists", Message: message, Detail: f.ID()}
}

// usable is find for a filesystem that is to be changed or looked into.
func (q *request) usable(id string) (*catalog.Filesystem, error) {
	f, err := q.find(id)
	if err != nil {
		return nil, err
	}
	return f, fileops.Usable(f)
}

func describeFileSystems(q *request) (any, error) {
	var all []*catalog.Filesystem
	var err error
	id, token := q.Query.Get("FileSystemId"), q.Query.Get("CreationToken")
	if id != "" {
		var f *catalog.Filesystem
		f, err = q.find(id)
		all = append(all, f)
	} else {
		all, err = q.list("file-system/*")
	}
	if err != nil {
		return nil, err
	}
	if token != "" {
		all = filter(all, func(f *catalog.Filesystem) bool { return f.Name == token })
	}
	all, next, err := page(q, "MaxItems", "Marker", all, func(f *catalog.Filesystem) string { return f.Name })
	if err != nil {
		return nil, err
	}
	out := struct {
		Marker      string `json:",omitempty"`
		FileSystems []*fileSystem
		NextMarker  string `json:",omitempty"`
	}{q.Query.Get("Marker"), []*fileSystem{}, next}
	for _, f := range all {
		x, err := q.view(f)
		if err != nil && !store.Is(err, store.KindNotFound) { // deleted meanwhile
			return nil, err
		}
		if err == nil {
			out.FileSystems = append(out.FileSystems, x)
		}
	}
	return out, nil
}

func updateFileSystem(q *request) (any, error) {
	var in throughput
	if err := q.body(&in); err != nil {
		return nil, err
	}
	var u fileops.Update
	if in != (throughput{}) {
		u.Throughput = &fileops.Throughput{Mode: in.ThroughputMode, MiBps: in.ProvisionedThroughputInMibps, Paced: true}
	}
	f, err := q.ops.Update(q.caller, q.named(q.id), u)
	if err != nil {
		return nil, err
	}
	return q.view(f)
}

func deleteFileSystem(q *request) (any, error) {
	return nil, q.ops.Delete(q.caller, q.named(q.id), false, func(f *catalog.Filesystem, s *catalog.Settings) error {
		switch {
		case f.Deleting:
		case len(s.Targets) > 0:
			return conflict("FileSystemInUse", "File system '"+f.ID()+"' has mount targets. Delete them first.")
		case s.Replication != nil:
			return conflict("FileSystemInUse", "File system '"+f.ID()+"' has a replication configuration. Delete it first.")
		}
		return nil
	})
}
