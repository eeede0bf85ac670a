package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
)

// Format makes the root directory of a filesystem. One that is there stays.
type Format struct {
	Mode uint16
	UID  uint32
	GID  uint32
}

func (x *Format) Wire(c *wire.Coder) {
	wire.Upto(c, &x.Mode, ModeAll)
	wire.Uvarint(c, &x.UID)
	wire.Uvarint(c, &x.GID)
}

// SetLimit sets how much there may be below a directory; below the root, in the
// filesystem. What is there already stays.
type SetLimit struct {
	Dir   Ino
	Limit Usage // 0: none
}

func (x *SetLimit) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Dir)
	x.Limit.Wire(c)
}

// SetUserLimit sets how much the inodes of a user may take.
type SetUserLimit struct {
	UID   uint32
	Limit Usage // 0: none
}

func (x *SetUserLimit) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.UID)
	x.Limit.Wire(c)
}

// Space is what is used of something, and its limit.
type Space struct{ Used, Limit Usage }

func (s *Space) Wire(c *wire.Coder) {
	s.Used.Wire(c)
	s.Limit.Wire(c)
}

// AskSpace asks for what is below a directory.
type AskSpace struct{ Dir Ino }

func (x *AskSpace) Wire(c *wire.Coder) { wire.Uvarint(c, &x.Dir) }

// User is what the inodes of a user take.
type User struct {
	UID uint32
	Space
}

// Users are the users who own anything or have a limit.
type Users struct{ List []User }

func (l *Users) Wire(c *wire.Coder) {
	wire.List(c, &l.List, MaxPage, func(u *User) {
		wire.Uvarint(c, &u.UID)
		u.Space.Wire(c)
	})
}

// AskUsers lists users, from one on.
type AskUsers struct {
	From uint32
	Max  uint32
}

func (x *AskUsers) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.From)
	wire.Upto(c, &x.Max, MaxPage)
}

func (u *Usage) Add(bytes, inodes int64) {
	u.Bytes += uint64(bytes)
	u.Inodes += uint64(inodes)
}

func (u Usage) Larger(o Usage) Usage { return Usage{max(u.Bytes, o.Bytes), max(u.Inodes, o.Inodes)} }

// Sane returns 0 for a total that is negative, as one may be without the pending usage.
func (u Usage) Sane() Usage {
	return Usage{uint64(max(int64(u.Bytes), 0)), uint64(max(int64(u.Inodes), 0))}
}
