package admin

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/share"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// The checks in this file need an action only in some states of a filesystem. They read that state
// only for a caller who lacks the action.

// onTrashPeriod treats a shorter period as emptying the trash.
func (c *check) onTrashPeriod(days int) error {
	files, f, err := c.filesystem()
	if err != nil {
		return err
	}
	refusal := c.askEFS(f, "", guard.ActionWrite, guard.ActionRoot)
	if refusal == nil {
		return nil
	}
	keep, err := files.Rows(f).TrashTime(c.ctx)
	if err != nil {
		return err
	}
	if time.Duration(days)*24*time.Hour < time.Duration(keep)*time.Millisecond {
		return refusal
	}
	return nil
}

// onBucketUser needs root access for a bucket that acts as uid 0, and for one whose user
// cannot reach its directory.
func (c *check) onBucketUser(files *gateway.Files, f *catalog.Filesystem, body *client.CreateFilesystemBucketRequest) error {
	refusal := c.askEFS(f, "", guard.ActionRoot)
	if refusal == nil {
		return nil
	}
	if body.UID == nil && body.GID == nil {
		directory, err := files.Directory(c.ctx, f, body.Path)
		if err != nil {
			return err
		}
		body.UID = &directory.UID
		body.GID = &directory.GID
		c.pinBody(body)
	}
	if body.UID == nil || body.GID == nil {
		return nil // the handler rejects it
	}
	if *body.UID == 0 {
		return refusal
	}
	user := &machine.Caller{UID: *body.UID, GID: *body.GID}
	at := machine.Root
	for name := range strings.FieldsFuncSeq(body.Path, func(r rune) bool { return r == '/' }) {
		next, err := files.Rows(f).Lookup(c.ctx, user, at, name)
		if store.Is(err, store.KindDenied) {
			return refusal
		}
		if err != nil {
			return err
		}
		at = next.Ino
	}
	return nil
}

// onAdoptedDirectory needs the action of limits if an existing directory becomes a share, whose quota
// replaces the directory's.
func (c *check) onAdoptedDirectory(files *gateway.Files, f *catalog.Filesystem, name string) error {
	refusal := c.askEFS(f, "", efs+"UpdateFileSystem")
	if refusal == nil {
		return nil
	}
	shares, err := share.List(f)
	if err != nil || slices.ContainsFunc(shares, func(x share.Share) bool { return x.Name == name }) {
		return err
	}
	_, err = files.Directory(c.ctx, f, name)
	if store.Is(err, store.KindNotFound) {
		return nil
	}
	return cmp.Or(err, refusal)
}
