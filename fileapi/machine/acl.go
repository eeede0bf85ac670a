package machine

import (
	"encoding/binary"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// The attributes that ACLs are read and written as.
const (
	XattrAccess  = "system.posix_acl_access"
	XattrDefault = "system.posix_acl_default"
)

// aclTag is whom an entry of an ACL is about. Numbers are Linux's.
type aclTag uint16

const (
	ACLOwner aclTag = 0x01
	ACLUser  aclTag = 0x02
	ACLGroup aclTag = 0x04 // the inode's own group
	aclNamed aclTag = 0x08 // another group
	ACLMask  aclTag = 0x10
	ACLOther aclTag = 0x20
)

const (
	ACLVersion = 2
	ACLNobody  = ^uint32(0) // the id of entries that need none
	maxACL     = 1024
)

// ACL is a POSIX.1e access control list, in the order of its tags and ids.
type ACL []aclEntry

type aclEntry struct {
	Tag  aclTag
	Perm Access
	ID   uint32
}

// ParseACL reads the form that Linux has for the value of an attribute, little
// endian: u32 version | entries, each u16 tag | u16 permissions | u32 id.
func ParseACL(b []byte) (ACL, error) {
	bad := Refuse(store.KindInvalid, ReasonArgument, "access control list")
	if len(b) < 4 || len(b)%8 != 4 || len(b) > 4+8*maxACL || binary.LittleEndian.Uint32(b) != ACLVersion {
		return nil, bad
	}
	var a ACL
	for b = b[4:]; len(b) > 0; b = b[8:] {
		e := aclEntry{aclTag(binary.LittleEndian.Uint16(b)), Access(b[2]), binary.LittleEndian.Uint32(b[4:])}
		if e.Tag != ACLUser && e.Tag != aclNamed {
			e.ID = ACLNobody
		}
		if b[2] > 7 || b[3] != 0 || len(a) > 0 && compareACL(a[len(a)-1], e) >= 0 {
			return nil, bad
		}
		a = append(a, e)
	}
	if !a.valid() {
		return nil, bad
	}
	return a, nil
}

func compareACL(a, b aclEntry) int {
	if a.Tag != b.Tag {
		return int(a.Tag) - int(b.Tag)
	}
	return int(int64(a.ID) - int64(b.ID))
}

// valid reports whether the three entries of the mode are there, and a mask if
// somebody is named.
func (a ACL) valid() bool {
	var tags, known aclTag = 0, ACLOwner | ACLUser | ACLGroup | aclNamed | ACLMask | ACLOther
	for _, e := range a {
		if e.Tag&known != e.Tag || e.Tag&(e.Tag-1) != 0 || e.Tag == 0 {
			return false
		}
		tags |= e.Tag
	}
	const mode = ACLOwner | ACLGroup | ACLOther
	return tags&mode == mode && (tags&(ACLUser|aclNamed) == 0 || tags&ACLMask != 0)
}

func (a ACL) Format() []byte {
	b := binary.LittleEndian.AppendUint32(make([]byte, 0, 4+8*len(a)), ACLVersion)
	for _, e := range a {
		b = binary.LittleEndian.AppendUint16(b, uint16(e.Tag))
		b = binary.LittleEndian.AppendUint16(b, uint16(e.Perm))
		b = binary.LittleEndian.AppendUint32(b, e.ID)
	}
	return b
}

// of returns the entry of one of the tags that occur once.
func (a ACL) of(tag aclTag) *aclEntry {
	for i := range a {
		if a[i].Tag == tag {
			return &a[i]
		}
	}
	return nil
}

// groupClass is the entry that the group bits of the mode stand for: the mask if
// there is one.
func (a ACL) groupClass() *aclEntry {
	if m := a.of(ACLMask); m != nil {
		return m
	}
	return a.of(ACLGroup)
}

// Granted returns what the list allows a caller who is not the owner. Of several
// entries for his groups, one that allows all he wants is enough.
func (a ACL) Granted(who *Caller, r *InodeRec, want Access) Access {
	mask := a.groupClass().Perm
	for _, e := range a {
		if e.Tag == ACLUser && e.ID == who.UID {
			return e.Perm & mask
		}
	}
	member := false
	for _, e := range a {
		if e.Tag == ACLGroup && who.In(r.GID) || e.Tag == aclNamed && who.In(e.ID) {
			member = true
			if e.Perm&want == want {
				return e.Perm & mask
			}
		}
	}
	if member {
		return 0
	}
	return a.of(ACLOther).Perm
}

// Mode returns the permission bits that say the same, as far as they can.
func (a ACL) Mode() uint16 {
	return uint16(a.of(ACLOwner).Perm)<<6 | uint16(a.groupClass().Perm)<<3 | uint16(a.of(ACLOther).Perm)
}

// SetMode makes the list agree with new permission bits.
func (a ACL) SetMode(mode uint16) {
	a.of(ACLOwner).Perm = Access(mode >> 6 & 7)
	a.groupClass().Perm = Access(mode >> 3 & 7)
	a.of(ACLOther).Perm = Access(mode & 7)
}

// Minimal reports whether the mode says all that the list does.
func (a ACL) Minimal() bool { return len(a) == 3 }

// Inherit returns the access list and the permission bits of what is made in a
// directory with this default list.
func (a ACL) Inherit(mode uint16) (ACL, uint16) {
	own := slices.Clone(a)
	mode = mode&^ModePerm | own.Mode()&mode
	own.SetMode(mode)
	return own, mode
}
