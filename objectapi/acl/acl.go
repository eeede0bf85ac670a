// Package acl is S3's access control lists: what they grant, their forms in headers and
// in XML, and their stored form. It is pure; whether a list counts, and whether its
// grantees exist, is for the caller to say.
//
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/acl-overview.html
package acl

import (
	"encoding/hex"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// MaxGrants is how many grants a list may have.
const MaxGrants = 100

// Permission is a set of rights. Numbers are stored.
type Permission uint8

// The permissions that can be granted.
const (
	Read        Permission = 1
	Write       Permission = 2
	ReadACP     Permission = 4
	WriteACP    Permission = 8
	FullControl            = Read | Write | ReadACP | WriteACP
)

// Group is a grantee that is no single user. Numbers are stored.
type Group uint8

// The groups.
const (
	AllUsers           Group = 1 // anonymous callers too
	AuthenticatedUsers Group = 2
	LogDelivery        Group = 3
)

// Grantee is a user or a group.
type Grantee struct {
	ID    string // canonical id; "" for a group
	Group Group
}

// Grant gives a permission to a grantee.
type Grant struct {
	Grantee
	Permission Permission
}

// Public reports whether the grant is to anybody, or to anybody with a key.
func (g Grant) Public() bool { return g.Group == AllUsers || g.Group == AuthenticatedUsers }

// List is an access control list. It does not say who the owner is.
type List []Grant

// Private returns the list that everything has by default.
func Private(owner string) List { return List{{Grantee{ID: owner}, FullControl}} }

// Public reports whether some grant is public.
func (l List) Public() bool { return slices.ContainsFunc(l, Grant.Public) }

// WithoutPublic returns the grants that are not public.
func (l List) WithoutPublic() List { return slices.DeleteFunc(slices.Clone(l), Grant.Public) }

// Grants reports whether the list gives p to one of the grantees.
func (l List) Grants(p Permission, to ...Grantee) bool {
	return slices.ContainsFunc(l, func(g Grant) bool { return g.Permission&p != 0 && slices.Contains(to, g.Grantee) })
}

// Only reports whether the list grants nothing but to the given users.
func (l List) Only(users ...string) bool {
	return !slices.ContainsFunc(l, func(g Grant) bool { return g.Group != 0 || !slices.Contains(users, g.ID) })
}

const (
	format = 1
	idSize = 32
)

// Encode returns the stored form of the list of something that owner owns.
//
// Format 1: u8 format | grants, each u8 permission, u8 group, and for group 0 the 32 bytes
// of a canonical id. The [Private] list is stored as nothing.
func (l List) Encode(owner string) []byte {
	if slices.Equal(l, Private(owner)) {
		return nil
	}
	b := []byte{format}
	for _, g := range l {
		b = append(b, byte(g.Permission), byte(g.Group))
		if g.Group == 0 {
			var id [idSize]byte
			raw, _ := hex.DecodeString(g.ID) // what is no id becomes that of nobody
			copy(id[:], raw)
			b = append(b, id[:]...)
		}
	}
	return b
}

// Decode reads what Encode wrote. Errors: [store.KindUnknownFormat], [store.KindCorrupt].
func Decode(b []byte, owner string) (l List, err error) {
	const op = "read access control list"
	if len(b) == 0 {
		return Private(owner), nil
	}
	if b[0] != format {
		return nil, &store.Error{Op: op, Kind: store.KindUnknownFormat, Hint: "it was written by a newer version; upgrade this node"}
	}
	for b = b[1:]; len(b) > 0; {
		if len(b) < 2 || Group(b[1]) > LogDelivery || b[1] == 0 && len(b) < 2+idSize {
			return nil, &store.Error{Op: op, Kind: store.KindCorrupt}
		}
		g := Grant{Grantee{Group: Group(b[1])}, Permission(b[0])}
		if b = b[2:]; g.Group == 0 {
			g.ID, b = hex.EncodeToString(b[:idSize]), b[idSize:]
		}
		l = append(l, g)
	}
	return l, nil
}
