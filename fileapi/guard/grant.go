package guard

import (
	"encoding/json"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Grant is what a mount may do. The zero value allows everything in the filesystem.
type Grant struct {
	// Root is the directory that is seen; 0: the filesystem's.
	Root machine.Ino `json:",omitempty"`
	// User does everything; nil: whoever the mount says.
	User *catalog.User `json:",omitempty"`
	// ReadOnly allows no changes, Squash makes the superuser and group 0 nobody.
	ReadOnly bool `json:",omitempty"`
	Squash   bool `json:",omitempty"`
}

// Free reports whether the grant allows everything.
func (g *Grant) Free() bool { return *g == Grant{} }

// Encode returns the grant as a mount is told it.
func (g *Grant) Encode() []byte {
	if g.Free() {
		return nil
	}
	b, err := json.Marshal(g)
	if err != nil {
		panic("guard: " + err.Error()) // only for a type that no JSON can be made of
	}
	return b
}

// Decode reads what Encode wrote.
func Decode(b []byte) (*Grant, error) {
	g := &Grant{}
	if len(b) == 0 {
		return g, nil
	}
	if err := json.Unmarshal(b, g); err != nil {
		return nil, store.Errorf(store.KindInvalid, "read grant", "%w", err)
	}
	return g, nil
}

// nobody is who the superuser is where he has no rights.
const nobody = 65534

// Name puts the user who does something in the place of the one who is said to.
func (g *Grant) Name(c *machine.Caller) {
	if g.User != nil {
		c.UID, c.GID, c.Groups = g.User.UID, g.User.GID, g.User.Groups
	}
	if g.Squash && c.UID == 0 {
		c.UID, c.GID, c.Groups = nobody, nobody, nil
	}
	if g.Squash && c.GID == 0 {
		c.GID = nobody
	}
	if g.Squash && slices.Contains(c.Groups, 0) { // the slice is the caller's
		c.Groups = slices.DeleteFunc(slices.Clone(c.Groups), func(gid uint32) bool { return gid == 0 })
	}
}

// owns reports whether the user owns an inode. One who names himself can be anybody but the
// superuser, if he is squashed.
func (g *Grant) owns(a *machine.Attr) bool {
	var c machine.Caller
	if g.Name(&c); g.User == nil && g.Squash {
		return a.UID != 0
	}
	return c.UID == 0 || c.UID == a.UID
}
