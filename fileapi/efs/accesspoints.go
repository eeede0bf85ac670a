package efs

import (
	"crypto/rand"
	"encoding/hex"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
)

// accessPoint is an access point on the wire.
type accessPoint struct {
	ClientToken    string
	Name           string `json:",omitempty"`
	Tags           []catalog.Tag
	AccessPointId  string
	AccessPointArn string
	FileSystemId   string
	PosixUser      *posixUser `json:",omitempty"`
	RootDirectory  rootDirectory
	OwnerId        string
	LifeCycleState string
}

type posixUser struct {
	Uid           *uint32
	Gid           *uint32
	SecondaryGids []uint32 `json:",omitempty"`
}

type rootDirectory struct {
	Path         string
	CreationInfo *creationInfo `json:",omitempty"`
}

type creationInfo struct {
	OwnerUid    *uint32
	OwnerGid    *uint32
	Permissions string
}

const accessPointPrefix = "fsap-"

func isAccessPoint(id string) bool { return strings.HasPrefix(id, accessPointPrefix) }

func (q *request) viewAccessPoint(f *catalog.Filesystem, p *catalog.AccessPoint) *accessPoint {
	x := &accessPoint{
		ClientToken: p.Token, Name: nameOf(p.Tags), Tags: listed(p.Tags), AccessPointId: p.ID, AccessPointArn: f.AccessPointARN(q.cfg.Region, p.ID),
		FileSystemId: f.ID(), RootDirectory: rootDirectory{Path: p.Path}, OwnerId: iam.AccountID(f.Owner), LifeCycleState: "available",
	}
	if u := p.User; u != nil {
		x.PosixUser = &posixUser{&u.UID, &u.GID, u.Groups}
	}
	if o := p.Create; o != nil {
		x.RootDirectory.CreationInfo = &creationInfo{&o.UID, &o.GID, "0" + strconv.FormatUint(uint64(o.Mode), 8)}
	}
	return x
}

const (
	maxGroups    = 16
	maxPath      = 100
	maxPathParts = 4
)

var validMode = regexp.MustCompile(`^[0-7]{3,4}$`)

func (u *posixUser) user() (*catalog.User, error) {
	if u == nil {
		return nil, nil
	}
	if u.Uid == nil || u.Gid == nil || len(u.SecondaryGids) > maxGroups {
		return nil, bad("PosixUser must have a Uid, a Gid, and at most %d SecondaryGids.", maxGroups)
	}
	return &catalog.User{UID: *u.Uid, GID: *u.Gid, Groups: u.SecondaryGids}, nil
}

// place returns the directory's path, and how it is made.
func (d *rootDirectory) place() (path string, o *catalog.Owner, err error) {
	if d.Path == "" {
		d.Path = "/"
	}
	parts := strings.Split(d.Path, "/")[1:]
	if d.Path[0] != '/' || len(d.Path) > maxPath || len(parts) > maxPathParts || d.Path != "/" && slices.ContainsFunc(parts, func(p string) bool { return p == "" || p == "." || p == ".." }) {
		return "", nil, bad("RootDirectory.Path must begin with a slash, and have at most %d bytes and %d directories.", maxPath, maxPathParts)
	}
	c := d.CreationInfo
	if c == nil {
		return d.Path, nil, nil
	}
	if c.OwnerUid == nil || c.OwnerGid == nil || !validMode.MatchString(c.Permissions) {
		return "", nil, bad("RootDirectory.CreationInfo must have an OwnerUid, an OwnerGid, and Permissions of 3 or 4 octal digits.")
	}
	mode, err := strconv.ParseUint(c.Permissions, 8, 16)
	return d.Path, &catalog.Owner{UID: *c.OwnerUid, GID: *c.OwnerGid, Mode: uint16(mode)}, err
}

func createAccessPoint(q *request) (any, error) {
	var in struct {
		ClientToken   string
		Tags          []catalog.Tag
		FileSystemId  string
		PosixUser     *posixUser
		RootDirectory rootDirectory
	}
	if err := q.body(&in); err != nil {
		return nil, err
	}
	if in.ClientToken == "" || len(in.ClientToken) > 64 {
		return nil, bad("ClientToken must have 1 to 64 characters.")
	}
	p := catalog.AccessPoint{ID: newID(accessPointPrefix), Token: in.ClientToken, Tags: in.Tags}
	err := checkTags(in.Tags)
	if err == nil {
		p.User, err = in.PosixUser.user()
	}
	if err == nil {
		p.Path, p.Create, err = in.RootDirectory.place()
	}
	if err != nil {
		return nil, err
	}
	q.sets(in.Tags)
	f, err := q.usable(in.FileSystemId)
	if err == nil {
		err = q.mayTagNew("CreateAccessPoint", "access-point/*", in.Tags)
	}
	if err != nil {
		return nil, err
	}
	err = q.cfg.Files.Change(q.Context(), f, func(s *catalog.Settings) error {
		for _, other := range s.AccessPoints {
			if other.Token == p.Token {
				return &access.Error{
					Status: 409, Code: "AccessPointAlreadyExists", Detail: other.ID,
					Message: "Access point '" + other.ID + "' already exists with the client token.",
				}
			}
		}
		s.AccessPoints = append(s.AccessPoints, p)
		return nil
	})
	return q.viewAccessPoint(f, &p), err
}

// newID returns an id as AWS's are: a prefix and 17 hex digits.
func newID(prefix string) string {
	var b [9]byte
	_, _ = rand.Read(b[:]) // never fails
	return prefix + hex.EncodeToString(b[:])[:17]
}

func noAccessPoint(id string) error {
	return &access.Error{Status: 404, Code: "AccessPointNotFound", Message: "Access point '" + id + "' does not exist."}
}

// accessPoints returns those that a request asks for: one, those of a filesystem, or all.
func (q *request) accessPoints() (all []*accessPoint, err error) {
	if id := q.Query.Get("AccessPointId"); id != "" {
		f, p, err := q.findAccessPoint(id)
		if err != nil {
			return nil, err
		}
		return []*accessPoint{q.viewAccessPoint(f, p)}, nil
	}
	var of []*catalog.Filesystem
	if id := q.Query.Get("FileSystemId"); id != "" {
		var f *catalog.Filesystem
		f, err = q.find(id)
		of = append(of, f)
	} else {
		of, err = q.list("access-point/*")
	}
	if err != nil {
		return nil, err
	}
	for _, f := range of {
		s, err := f.Settings()
		if err != nil {
			return nil, err
		}
		for i := range s.AccessPoints {
			all = append(all, q.viewAccessPoint(f, &s.AccessPoints[i]))
		}
	}
	return all, nil
}

func describeAccessPoints(q *request) (any, error) {
	if q.Query.Get("AccessPointId") != "" && q.Query.Get("FileSystemId") != "" {
		return nil, bad("Specify an AccessPointId or a FileSystemId, not both.")
	}
	all, err := q.accessPoints()
	if err != nil {
		return nil, err
	}
	id := func(p *accessPoint) string { return p.AccessPointId }
	slices.SortFunc(all, func(a, b *accessPoint) int { return strings.Compare(id(a), id(b)) })
	all, next, err := page(q, "MaxResults", "NextToken", all, id)
	return struct {
		AccessPoints []*accessPoint
		NextToken    string `json:",omitempty"`
	}{append([]*accessPoint{}, all...), next}, err
}

func deleteAccessPoint(q *request) (any, error) {
	f, p, err := q.findAccessPoint(q.id)
	if err != nil {
		return nil, err
	}
	return nil, q.cfg.Files.Change(q.Context(), f, func(s *catalog.Settings) error {
		s.AccessPoints = filter(s.AccessPoints, func(x catalog.AccessPoint) bool { return x.ID != p.ID })
		return nil
	})
}
