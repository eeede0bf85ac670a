package catalog

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// Settings are what a filesystem's owner has decided beside its contents. They are the
// attributes of its entry: they come and go with it, and change as a whole.
//
// Format 1: u8 format | JSON. A field that is not known is refused, as leaving it out would
// lose it with the next change.
type Settings struct {
	Tags       []Tag      `json:",omitempty"`
	Throughput Throughput `json:"Pace,omitzero"`
	// Formerly is a mode that was noted when none had limits. It means nothing, so that nobody's
	// filesystem became slower.
	Formerly string `json:"Throughput,omitempty"`
	// Policy is the filesystem's resource policy; see package guard. FormerPolicy is the text of a
	// legacy one, until server/olddata has migrated it. At most one of them is there.
	Policy       *iam.ResourcePolicy `json:"ResourcePolicy,omitempty"`
	FormerPolicy string              `json:"Policy,omitempty"`
	AccessPoints []AccessPoint       `json:",omitempty"`
	// Targets are the zones that were given a mount target. Nothing depends on them.
	Targets []string `json:",omitempty"`
	// Encryption is there from the beginning or never, and does not change.
	Encryption *Encryption `json:",omitempty"`
	// Replication says where the filesystem is copied to all the time; nil: nowhere.
	Replication *Replication `json:",omitempty"`
	// Tiers says that files may be in other tiers than the standard one, or move there: see
	// [machine.Rules].
	Tiers bool `json:",omitempty"`
	// Unprotected says that the filesystem may become a replica through the EFS API.
	Unprotected bool `json:",omitempty"`
	// Backup is nil if the filesystem never had daily recovery points.
	Backup *BackupPolicy `json:",omitempty"`
	// MaxIO is that performance mode of the EFS API, from the beginning or never. All it does is to
	// rule out elastic throughput.
	MaxIO bool `json:",omitempty"`
	// NFS lets the anonymous clients that Policy allows mount over NFS.
	NFS bool `json:",omitempty"`
	// NFSByPolicy is the owner's consent that any statement for the principal "*" may admit them.
	NFSByPolicy bool `json:",omitempty"`
}

// AccessPoint returns the access point that has an id; nil if none has.
func (s *Settings) AccessPoint(id string) *AccessPoint {
	for i := range s.AccessPoints {
		if s.AccessPoints[i].ID == id {
			return &s.AccessPoints[i]
		}
	}
	return nil
}

// Tag is a word that an owner has put on something, with a value.
type Tag struct{ Key, Value string }

// TagMap returns the values of tags by their keys.
func TagMap(tags []Tag) map[string]string {
	m := make(map[string]string, len(tags))
	for _, t := range tags {
		m[t.Key] = t.Value
	}
	return m
}

// AccessPoint is a way into a filesystem: a directory, which is all that is seen, and a user,
// who does everything.
type AccessPoint struct {
	ID    string // "fsap-" and 17 hex digits
	Token string // of who made it: it is made once for each
	Tags  []Tag  `json:",omitempty"`
	Path  string // of the directory
	// Create says how the directory is made by the first mount that does not find it; nil:
	// it must be there.
	Create *Owner `json:",omitempty"`
	// User does all that is done; nil: whoever the mounting machine says.
	User *User `json:",omitempty"`
}

// Owner has a directory, with the mode.
type Owner struct {
	UID, GID uint32
	Mode     uint16
}

// User is a POSIX identity.
type User struct {
	UID, GID uint32
	Groups   []uint32 `json:",omitempty"` // beside GID
}

const (
	settingsFormat = 1
	maxSettings    = 256 << 10 // as the registry takes
)

// MaxPolicy is the length of the longest filesystem policy, in bytes.
const MaxPolicy = 20_000

// ReasonSettings is the reason of [store.KindTooLarge] for more settings than there is room for.
const ReasonSettings = "settings"

func (s *Settings) encode() ([]byte, error) {
	text, err := json.Marshal(s)
	if err != nil {
		return nil, store.Errorf(store.KindInternal, "encode settings", "%w", err)
	}
	if len(text) >= maxSettings {
		return nil, &store.Error{
			Op: "change filesystem", Kind: store.KindTooLarge, Reason: ReasonSettings, Resource: fmt.Sprintf("%d bytes of settings", len(text)),
			Hint: "delete access points or tags first",
		}
	}
	return append([]byte{settingsFormat}, text...), nil
}

// Settings returns what the filesystem's owner has decided.
func (f *Filesystem) Settings() (*Settings, error) {
	s, b := &Settings{}, f.entry.Attrs
	if len(b) == 0 {
		return s, nil
	}
	d := json.NewDecoder(bytes.NewReader(b[1:]))
	d.DisallowUnknownFields()
	if err := d.Decode(s); err != nil || b[0] != settingsFormat {
		return nil, &store.Error{Op: "read settings", Kind: store.KindUnknownFormat, Resource: f.ID(), Err: err, Hint: "they were written by a newer version; upgrade this node"}
	}
	s.Formerly = ""
	return s, nil
}

// Change has f change the settings of a filesystem, and keeps what it leaves. If somebody is
// faster, f is called again with what is there then. On return fs is what it is now.
func (c *Catalog) Change(ctx context.Context, fs *Filesystem, f func(*Settings) error) error {
	for {
		s, err := fs.Settings()
		if err == nil {
			err = f(s)
		}
		if err != nil {
			return err
		}
		n := fs.entry
		if n.Attrs, err = s.encode(); err != nil {
			return err
		}
		n, err = c.store.UpdateName(ctx, n)
		if err == nil {
			*fs = *filesystemOf(n)
		}
		if !lost(err) {
			return err
		}
		if err := c.again(ctx, fs); err != nil {
			return err
		}
		if fs.Deleting {
			return unknown(fs.ID())
		}
	}
}

// again reads the entry of a filesystem, whose name another one may have by now.
func (c *Catalog) again(ctx context.Context, fs *Filesystem) error {
	n, err := c.store.ReadName(ctx, store.NameFilesystem, fs.Name)
	if store.Is(err, store.KindNotFound) || err == nil && n.ID != fs.entry.ID {
		return unknown(fs.ID())
	}
	if err == nil {
		*fs = *filesystemOf(n)
	}
	return err
}
