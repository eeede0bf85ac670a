package fileops

import (
	"strconv"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// NewFilesystem is a filesystem that is to be created.
type NewFilesystem struct {
	Name, Owner string
	Settings    catalog.Settings
	Encrypted   bool
	Key         string // empty: the account's default
}

// AuthorizeCreation refuses a new filesystem in the account of a canonical id.
func (s *Service) AuthorizeCreation(c *caller.Caller, owner string, encrypted bool, tags []catalog.Tag) error {
	q := OfAll(c, ActionCreate, "file-system/*", owner)
	q.Keys = iam.Keys{KeyEncrypted: {strconv.FormatBool(encrypted)}}.RequestTags(catalog.TagMap(tags))
	if err := c.Authorize(q); err != nil || len(tags) == 0 {
		return err
	}
	q.Action = Prefix + "TagResource"
	q.Keys = iam.Keys{KeyCreateAction: {"CreateFileSystem"}}.RequestTags(catalog.TagMap(tags))
	return c.Authorize(q)
}

// Create is [catalog.Catalog.Create].
func (s *Service) Create(c *caller.Caller, x NewFilesystem) (f *catalog.Filesystem, fresh bool, err error) {
	c.Performs(ActionCreate)
	if err := s.AuthorizeCreation(c, x.Owner, x.Encrypted, x.Settings.Tags); err != nil {
		return nil, false, err
	}
	if err := c.Proceed(); err != nil {
		return nil, false, err
	}
	if x.Encrypted {
		x.Settings.Encryption, err = catalog.NewEncryption(c.Context(), s.keys, x.Owner, x.Name, x.Key)
	} else if x.Key != "" {
		err = &store.Error{Op: "create filesystem", Kind: store.KindInvalid, Resource: x.Key, Hint: "a key requires --encrypted"}
	}
	if err != nil {
		return nil, false, err
	}
	return s.files.Create(c.Context(), x.Name, x.Owner, &x.Settings)
}
