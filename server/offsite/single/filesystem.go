package single

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/backup"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// unmountTime bounds the end of a session.
const unmountTime = 10 * time.Second

func (r *restorer) filesystem(ctx context.Context) error {
	from, err := catalog.New(r.source, r.Logger).Find(ctx, r.Name)
	if err != nil {
		return r.notInPoint("filesystem", r.Name, err)
	}
	latest, err := r.Files.Find(ctx, from.ID())
	if store.Is(err, store.KindNotFound) {
		latest = from
	} else if err != nil {
		return err
	}
	to, err := r.planFilesystem(ctx, from, latest)
	if err != nil {
		return err
	}
	ctx, err = r.proceed()
	if err != nil {
		return err
	}
	source, err := r.mount(ctx, from, r.sourceKeys, mount.Config{Store: r.source, Strict: true})
	if err != nil {
		return err
	}
	defer unmount(ctx, source)
	if _, err := backup.Stat(ctx, source, r.Path); err != nil {
		return r.notInPoint("path", r.Path, err)
	}
	created, err := r.newFilesystem(ctx, to)
	if err != nil {
		return err
	}
	r.caller.Touch(created.ARN(r.Region), created.Owner)
	if err := r.copyFiles(ctx, source, created); err != nil {
		return fmt.Errorf("filesystem %s is incomplete; delete it and repeat the command: %w", r.NewName, err)
	}
	return r.Files.Change(ctx, created, func(s *catalog.Settings) error {
		s.Tags = slices.DeleteFunc(s.Tags, isIncomplete)
		return nil
	})
}

func isIncomplete(t catalog.Tag) bool {
	return t.Key == incompleteTag
}

func (r *restorer) copyFiles(ctx context.Context, source *mount.FS, to *catalog.Filesystem) error {
	dest, err := r.mount(ctx, to, r.Keys, mount.Config{Store: r.Store, WriteBehind: true})
	if err != nil {
		return err
	}
	defer unmount(ctx, dest)
	r.meter.Begin("copying files", 0)
	return backup.Transfer(ctx, source, r.Path, dest, r.meter.Add, r.damaged)
}

// planFilesystem returns the copy that is to be made, if the caller may create it, and restore and
// read the original as the superuser.
func (r *restorer) planFilesystem(ctx context.Context, from, latest *catalog.Filesystem) (*fileops.NewFilesystem, error) {
	r.caller.Performs(fileops.ActionCreate)
	owner, err := r.owner(ctx, from.Owner)
	if err != nil {
		return nil, err
	}
	for _, f := range []*catalog.Filesystem{from, latest} {
		if err := r.FileOps.Authorize(r.caller, f, fileops.Prefix+"Restore", guard.ActionMount, guard.ActionRoot); err != nil {
			return nil, err
		}
	}
	old, err := from.Settings()
	if err != nil {
		return nil, err
	}
	now, err := latest.Settings()
	if err != nil {
		return nil, err
	}
	x := &fileops.NewFilesystem{Name: r.NewName, Owner: owner.CanonicalID, Settings: r.filesystemProtection(from, old, now, owner.CanonicalID)}
	if old.Encryption != nil {
		x.Encrypted = true
		x.Key = old.Encryption.KeyID
	}
	return x, r.FileOps.AuthorizeCreation(r.caller, x.Owner, x.Encrypted, x.Settings.Tags)
}

func (r *restorer) newFilesystem(ctx context.Context, x *fileops.NewFilesystem) (_ *catalog.Filesystem, err error) {
	settings := &x.Settings
	if x.Encrypted {
		settings.Encryption, err = catalog.NewEncryption(ctx, r.Keys, x.Owner, r.NewName, x.Key)
	}
	if store.Is(err, store.KindNotFound) { // the key was deleted since
		settings.Encryption, err = catalog.NewEncryption(ctx, r.Keys, x.Owner, r.NewName, "")
	}
	if err != nil {
		return nil, err
	}
	settings.Tags = append(settings.Tags, catalog.Tag{Key: incompleteTag, Value: string(r.point.ID)})
	to, fresh, err := r.Files.Create(ctx, r.NewName, x.Owner, settings)
	if err != nil || fresh {
		return to, err
	}
	if has, err := to.Settings(); err == nil && slices.ContainsFunc(has.Tags, isIncomplete) {
		return nil, fmt.Errorf("an earlier restore has not finished: %w", r.nameTaken())
	}
	return nil, r.nameTaken()
}

// filesystemProtection returns settings with the tags and the policy of the copy.
func (r *restorer) filesystemProtection(from *catalog.Filesystem, old, latest *catalog.Settings, owner string) catalog.Settings {
	// A legacy policy denies whatever it does not allow, and no migration reaches the one in a point.
	d := denials{kind: policy.OfFilesystem, actions: "elasticfilesystem:Client*", failed: old.FormerPolicy+latest.FormerPolicy != ""}
	d.rename = func(resource string) string {
		if strings.HasSuffix(resource, "/"+from.ID()) || policy.Match(resource, from.ARN(r.Region)) {
			return "*"
		}
		return resource
	}
	d.add(old.Policy)
	d.add(latest.Policy)
	p, notes := d.result()
	r.result.Notes = append(r.result.Notes, notes...)
	tags := slices.DeleteFunc(slices.Clone(latest.Tags), func(t catalog.Tag) bool { return owner != from.Owner || !keepsTag(t.Key) })
	return catalog.Settings{Policy: p, Tags: tags}
}

func (r *restorer) mount(ctx context.Context, f *catalog.Filesystem, keys *kms.Service, cfg mount.Config) (*mount.FS, error) {
	key, err := f.DataKey(ctx, keys)
	if err != nil {
		return nil, err
	}
	if key != nil {
		cfg.Key = xgcm.New([xgcm.KeySize]byte(key))
	}
	cfg.FS = f.NS
	cfg.Host = "off-site restore"
	cfg.Logger = r.Logger
	return mount.Open(ctx, cfg)
}

func unmount(ctx context.Context, fs *mount.FS) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unmountTime)
	defer cancel()
	_ = fs.Close(ctx) // a complete copy was synced, and the session expires
}
