package guard

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/quota"
	"github.com/cairn-storage/cairn/store"
)

// memory is how long something that was allowed is not looked at again.
const memory = 5 * time.Second

// quotaGrace is how long after an account got a quota a node still accepts what a write-behind mount
// has acknowledged. The reply to the first such command ends the mount's write-behind.
const quotaGrace = 15 * time.Second

// Guard decides for the mounts that a node serves. Its methods may be called concurrently.
type Guard struct {
	files     *catalog.Catalog
	rows      store.Rows
	users     *iam.Service
	quota     *quota.Meter
	region    string
	log       *slog.Logger
	resources sync.Map // store.NS to *Resource, of the filesystems that are mounted here
	used      remembered[use]
	blobs     remembered[blob]
	unlimited remembered[string] // accounts that had no quota within quotaGrace
	outdated  remembered[uint64] // clients that are mounts of an unsupported release
}

// New returns a guard of the filesystems in a store, which are in a region to AWS's clients.
func New(s store.Store, users *iam.Service, region string, now func() time.Time, log *slog.Logger) *Guard {
	return &Guard{files: catalog.New(s, log), rows: s, users: users, quota: quota.New(s, users, now, log), region: region, log: log}
}

// Mount is a mount that was let in.
type Mount struct {
	Client      uint64 // the mount's alone
	FS          store.NS
	Filesystem  string // its name
	AccessPoint string `json:",omitempty"` // its id; empty: none
	Who         iam.Reference
	Grant

	Owner string `json:"-"` // the canonical id of the filesystem's account
	Limit int64  `json:"-"` // the bytes that this may have in files; 0: any number
}

// use is what a mount may do with an inode, blob one that it may read.
type (
	use struct {
		holder
		machine.Use
	}
	blob struct {
		holder
		store.BlobID
	}
)

// holder is a mount with its grant: what was allowed under one grant does not count under another.
type holder struct {
	client      uint64
	accessPoint string
	root        machine.Ino
	squash      bool
}

func (m *Mount) holder() holder { return holder{m.Client, m.AccessPoint, m.Root, m.Squash} }

func denied(op, hint string) error { return &store.Error{Op: op, Kind: store.KindDenied, Hint: hint} }

// Command returns a command of a mount as it is to be done, or refuses it.
func (g *Guard) Command(ctx context.Context, m *Mount, cmd []byte) ([]byte, error) {
	if machine.Administrative(cmd) {
		return nil, denied("run command", "a mount cannot create, limit or delete filesystems; use `cairn fs`")
	}
	if err := g.checkRelease(ctx, m, cmd); err != nil {
		return nil, err
	}
	if m.Free() && m.Limit == 0 && !machine.OpensSession(cmd) {
		return cmd, nil
	}
	s, err := machine.ReadCommand(cmd)
	if err == nil && m.Limit != 0 {
		err = g.room(ctx, m, s)
	}
	if err != nil {
		return nil, err
	}
	if o := s.Open(); o != nil { // also of a free mount, which may be confined later
		o.Peer = m.peer()
		o.Host = catalog.SessionHost(o.Host, m.AccessPoint)
	} else if m.Free() && s.Commit() != nil { // see room
		return s.Bytes(), nil
	} else if m.Free() {
		return cmd, nil
	}
	return g.allow(ctx, m, s)
}

// room holds a command to the quota of the filesystem's account.
func (g *Guard) room(ctx context.Context, m *Mount, s *machine.Sent) error {
	if c := s.Commit(); c != nil {
		if c.Quota = true; c.Acknowledged && g.unlimited.has(m.Owner) {
			return nil
		}
	}
	switch {
	case s.Borrows(): // programs would be told that something is written which is then refused
		return denied("delegate directory", "the account has a quota")
	case s.Grows():
		return g.quota.Check(ctx, m.Owner, m.Limit)
	}
	return nil
}

// Query returns a query of a mount as it is to be asked, or refuses it. The reply goes to
// answered before the mount gets it.
func (g *Guard) Query(ctx context.Context, m *Mount, query []byte) (q []byte, answered func(reply []byte) error, err error) {
	if err := g.rejectOutdated(m, ofOperation); err != nil {
		return nil, nil, err
	}
	if m.Free() {
		return query, func([]byte) error { return nil }, nil
	}
	s, err := machine.ReadQuery(query)
	if err == nil {
		q, err = g.allow(ctx, m, s)
	}
	return q, func(reply []byte) error {
		blobs, err := s.Blobs(reply)
		for _, b := range blobs {
			g.blobs.put(blob{m.holder(), b}, 0)
		}
		return err
	}, err
}

// Store refuses a mount that may not store blobs.
func (g *Guard) Store(ctx context.Context, m *Mount) error {
	if m.ReadOnly {
		return readOnly("put blob")
	}
	return g.quota.Check(ctx, m.Owner, m.Limit)
}

func readOnly(op string) error {
	return &store.Error{Op: op, Kind: store.KindDenied, Reason: machine.ReasonReadOnly, Hint: "no policy allows this mount " + ActionWrite}
}

// Stored notes a blob that a mount has stored.
func (g *Guard) Stored(m *Mount, b store.BlobID) {
	if !m.Free() {
		g.blobs.put(blob{m.holder(), b}, 0)
	}
}

// Read refuses a blob that a mount has neither stored here nor been told of.
func (g *Guard) Read(m *Mount, b store.BlobID) error {
	if m.Free() || g.blobs.has(blob{m.holder(), b}) {
		return nil
	}
	return &store.Error{Op: "get blob", Kind: store.KindNotFound, Resource: b.String(), Hint: "look up the file's current blobs"}
}

// allow puts the mount's user into what it sent, and checks all that this is about.
func (g *Guard) allow(ctx context.Context, m *Mount, s *machine.Sent) ([]byte, error) {
	uses, changes, err := s.Uses()
	if err != nil {
		return nil, err
	}
	if changes && m.ReadOnly {
		return nil, readOnly("run command")
	}
	if err := g.session(ctx, m, s.Session()); err != nil {
		return nil, err
	}
	if err := g.inodes(ctx, m, uses); err != nil {
		return nil, err
	}
	for _, c := range s.Callers() {
		m.Name(c)
	}
	return s.Bytes(), nil
}

// peer is what sessions of the mount are called.
func (m *Mount) peer() string { return fmt.Sprintf("mount %x", m.Client) }

// session refuses a session that the mount has not opened.
func (g *Guard) session(ctx context.Context, m *Mount, id machine.SessionID) error {
	key := use{m.holder(), machine.Use{Ino: machine.Ino(id), Data: ofSession}}
	if id == 0 || g.used.has(key) {
		return nil
	}
	l, err := g.client(m).Sessions(ctx, id-1, 1)
	if err != nil {
		return err
	}
	if len(l.List) == 1 && l.List[0].ID == id && l.List[0].Peer != m.peer() {
		return denied("use session", "the session belongs to another mount")
	}
	g.used.put(key, memory)
	return nil
}

// ofSession marks a session among the inodes that are remembered.
const ofSession machine.Access = 1 << 7

func (g *Guard) client(m *Mount) *machine.Client { return machine.NewClient(g.rows, m.FS) }

// inodes refuses those that the mount must not reach, or not use like that.
func (g *Guard) inodes(ctx context.Context, m *Mount, uses []machine.Use) error {
	var ask []machine.Ino
	var left []machine.Use
	for _, u := range uses {
		if !g.used.has(use{m.holder(), u}) {
			ask, left = append(ask, u.Ino), append(left, u)
		}
	}
	if len(ask) == 0 {
		return nil
	}
	root := m.Root
	if root == 0 {
		root = machine.Root
	}
	found, err := g.client(m).Below(ctx, root, ask)
	if err != nil {
		return err
	}
	there := make(map[machine.Ino]*machine.Attr, len(found))
	for i := range found {
		there[found[i].Ino] = &found[i]
	}
	for _, u := range left {
		a := there[u.Ino]
		if a == nil {
			continue // it is gone, as the machine will say
		}
		if u.Data != 0 && !m.owns(a) {
			var who machine.Caller
			m.Name(&who)
			if _, err := g.client(m).Access(ctx, &who, u.Ino, u.Data); err != nil {
				return err
			}
		}
		g.used.put(use{m.holder(), u}, memory)
	}
	return nil
}
