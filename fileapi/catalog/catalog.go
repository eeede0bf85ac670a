package catalog

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/namescan"
	"github.com/cairn-storage/cairn/store"
)

// Catalog makes, finds and deletes filesystems. Its methods may be called
// concurrently, in any number of processes.
type Catalog struct {
	Day time.Duration // of lifecycle rules; set it before anything else
	// Accounts has the quotas that [Catalog.Create] heeds; set it likewise. nil: there are none.
	Accounts *iam.Service

	store store.Store
	log   *slog.Logger
	now   func() time.Time
}

// New returns the catalogue of a store. It starts nothing; see [Catalog.Run].
func New(s store.Store, log *slog.Logger) *Catalog {
	return &Catalog{Day: Day, store: s, log: log, now: clustertime.Now}
}

// Filesystem is an entry of the catalogue.
type Filesystem struct {
	NS       store.NS
	Name     string
	Owner    string // canonical id of an account
	Created  store.Time
	Deleting bool // nobody can use it any more; its data is on its way out

	entry store.Name
}

func filesystemOf(n store.Name) *Filesystem {
	return &Filesystem{store.MakeNS(store.KindFile, n.ID), n.Name, n.Owner, n.Created, n.State == store.NameDeleting, n}
}

const idPrefix = "fs-"

// ID returns what Amazon EFS's ids look like: "fs-" and 17 hex digits, here those of
// the namespace's number.
func (f *Filesystem) ID() string { return fmt.Sprintf("%s%017x", idPrefix, f.NS.ID()) }

// Version counts the changes of the filesystem's settings.
func (f *Filesystem) Version() uint64 { return f.entry.Gen }

// ARN returns how AWS's clients name what EFS has of the account with a canonical id.
func ARN(region, owner, resource string) string {
	return "arn:aws:elasticfilesystem:" + region + ":" + iam.AccountID(owner) + ":" + resource
}

// ARN returns the filesystem's.
func (f *Filesystem) ARN(region string) string { return ARN(region, f.Owner, "file-system/"+f.ID()) }

// AccessPointARN returns that of an access point of the filesystem.
func (f *Filesystem) AccessPointARN(region, id string) string {
	return ARN(region, f.Owner, "access-point/"+id)
}

// Now returns what the catalogue's clock says.
func (c *Catalog) Now() time.Time { return c.now() }

// Rows returns the client of the filesystem's rows.
func (c *Catalog) Rows(f *Filesystem) *machine.Client { return machine.NewClient(c.store, f.NS) }

// validName keeps names fit for a URL, a file's name, and "NAME:/PATH".
var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$`)

func checkName(name string) error {
	if !validName.MatchString(name) || strings.HasPrefix(name, idPrefix) {
		return &store.Error{
			Op: "name filesystem", Kind: store.KindInvalid, Resource: fmt.Sprintf("%.80q", name),
			Hint: `use 1 to 128 letters, digits and "._-", beginning with a letter or digit and not with "fs-"`,
		}
	}
	return nil
}

// Create makes a filesystem with an empty root directory that belongs to user 0. If the
// owner has one of that name, that is returned as it is, so Create may be repeated; fresh
// says that it was made now. A name that is taken otherwise, or by one that is not encrypted as s
// wants it, is [store.KindExists]; one more than the owner may have, [ReasonFilesystems].
func (c *Catalog) Create(ctx context.Context, name, owner string, s *Settings) (f *Filesystem, fresh bool, err error) {
	if err := checkName(name); err != nil {
		return nil, false, err
	}
	attrs, err := s.encode()
	if err == nil {
		err = c.room(ctx, owner, name, math.MaxUint64)
	}
	if err != nil {
		return nil, false, err
	}
	n, err := c.store.CreateName(ctx, store.Name{Kind: store.NameFilesystem, Name: name, Owner: owner, Attrs: attrs})
	f, fresh = filesystemOf(n), err == nil
	if store.Is(err, store.KindExists) && n.ID != 0 {
		if err = f.belongs(owner); err == nil {
			err = f.as(s.Encryption)
		}
	}
	if err != nil {
		return nil, false, err
	}
	if err = c.format(ctx, f); err == nil && fresh {
		err = c.admit(ctx, f)
	}
	return f, fresh, err
}

// belongs refuses the name of a filesystem that is not the owner's, or on its way out.
func (f *Filesystem) belongs(owner string) error {
	switch {
	case f.Owner != owner:
		return taken(f.Name, "another account owns this name; choose another name")
	case f.Deleting:
		return taken(f.Name, onItsWay)
	}
	return nil
}

const onItsWay = "it is being deleted; try again in a moment"

func taken(name, hint string) error {
	return &store.Error{Op: "create filesystem", Kind: store.KindExists, Resource: fmt.Sprintf("%q", name), Hint: hint}
}

// format makes the root directory, if there is none.
func (c *Catalog) format(ctx context.Context, f *Filesystem) error {
	_, err := c.Rows(f).Format(ctx, &machine.Format{Mode: 0o755})
	if err == nil { // from the first write on, not from the first pass of compaction
		_, err = c.Rows(f).IndexBlobs(ctx)
	}
	if err == nil {
		err = c.upgrade(ctx, f)
		if store.Is(err, store.KindNoSpace) { // housekeeping does it later
			return nil
		}
	}
	if store.ReasonOf(err) == machine.ReasonDeleted { // and its entry is not marked yet
		return taken(f.Name, onItsWay)
	}
	return err
}

// Find returns the filesystem that has a name or an id; else the error is
// [store.KindNotFound].
func (c *Catalog) Find(ctx context.Context, nameOrID string) (*Filesystem, error) {
	digits, isID := strings.CutPrefix(nameOrID, idPrefix)
	if !isID && nameOrID != "" {
		n, err := c.store.Lookup(ctx, store.NameFilesystem, nameOrID)
		if store.Is(err, store.KindNotFound) {
			err = unknown(nameOrID)
		}
		return filesystemOf(n), err
	}
	id, err := strconv.ParseUint(digits, 16, 62)
	if err != nil || len(digits) != 17 {
		return nil, unknown(nameOrID)
	}
	for n, err := range namescan.All(ctx, c.store, namescan.Query{Kind: store.NameFilesystem, Page: pageSize}) {
		if err != nil {
			return nil, err
		}
		if f := filesystemOf(n); f.NS.ID() == id {
			return f, nil
		}
	}
	return nil, unknown(nameOrID)
}

func unknown(nameOrID string) error {
	return &store.Error{
		Op: "find filesystem", Kind: store.KindNotFound, Resource: fmt.Sprintf("%.80q", nameOrID), Hint: "see `cairn fs list`",
	}
}

// List returns an owner's filesystems ("": everyone's) in the order of their names.
func (c *Catalog) List(ctx context.Context, owner string) (all []*Filesystem, err error) {
	q := namescan.Query{Kind: store.NameFilesystem, Owner: owner, Page: pageSize}
	err = namescan.Each(ctx, c.store, q, func(n store.Name) error {
		all = append(all, filesystemOf(n))
		return nil
	})
	return all, err
}

// pageSize is how many entries are asked for at a time.
const pageSize = 1000
