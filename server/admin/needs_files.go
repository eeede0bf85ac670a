package admin

import (
	"cmp"
	"strconv"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// askEFS checks actions on a filesystem. accessPoint is the id of the one that they are limited to, or empty.
func (c *check) askEFS(f *catalog.Filesystem, accessPoint string, actions ...string) error {
	if c.who == nil {
		c.call.Touch(f.ARN(c.region), f.Owner)
		return nil
	}
	resource, err := guard.ResourceOf(f, c.region)
	if err != nil {
		return err
	}
	for _, action := range actions {
		if action == "" {
			continue
		}
		q, err := resource.Request(c.who, action, accessPoint)
		if err != nil {
			return err
		}
		if err := c.ask(q); err != nil {
			return err
		}
	}
	return nil
}

// filesystem returns the filesystem that the path names.
func (c *check) filesystem() (*gateway.Files, *catalog.Filesystem, error) {
	f, err := c.files.findFilesystem(c.r)
	if err != nil {
		return nil, nil, err
	}
	c.pin("fs", f.ID())
	return c.files.Files, f, nil
}

func onFilesystem(more ...string) needs {
	return func(c *check) error {
		_, f, err := c.filesystem()
		if err != nil {
			return err
		}
		return c.askEFS(f, "", append([]string{c.action}, more...)...)
	}
}

func (c *check) mayListFilesystems(owner string) error {
	return c.decide(iam.Request{Action: efs + "DescribeFileSystems", Resource: catalog.ARN(c.region, owner, "file-system/*"), Owner: owner})
}

func onFilesystemList(c *check) error {
	c.listing = c.mayListFilesystems
	return c.ask(iam.Request{Action: c.action, Resource: catalog.ARN(c.region, c.who.CanonicalID, "file-system/*")})
}

func (c *check) onFilesystemCreation(owner string, encrypted bool) error {
	c.usesKeys = true
	return c.ask(iam.Request{
		Action: efs + "CreateFileSystem", Resource: catalog.ARN(c.region, owner, "file-system/*"), Owner: owner,
		Keys: iam.Keys{}.Set(efs+"Encrypted", strconv.FormatBool(encrypted)),
	})
}

func onNewFilesystem(c *check, body client.CreateFilesystemRequest) error {
	owner, err := c.account(body.Account)
	if err != nil {
		return err
	}
	return c.onFilesystemCreation(owner, body.Encrypted)
}

func onChangedFilesystem(c *check, body client.FilesystemUpdate) error {
	var actions []string
	if body.Throughput != "" || body.TrashDays != nil || body == (client.FilesystemUpdate{}) {
		actions = append(actions, efs+"UpdateFileSystem")
	}
	if body.Lifecycle != "" {
		actions = append(actions, efs+"PutLifecycleConfiguration")
	}
	if body.Backup != nil {
		actions = append(actions, efs+"PutBackupPolicy")
	}
	if len(actions) > 0 {
		c.action = actions[0]
		c.further = actions[1:]
	}
	err := onFilesystem(c.further...)(c)
	if err != nil || body.TrashDays == nil {
		return err
	}
	return c.onTrashPeriod(*body.TrashDays)
}

// onDeletedFilesystem also needs the deletion of what goes with it: its mount targets, access
// points and snapshots, and with force its buckets.
func onDeletedFilesystem(c *check) error {
	files, f, err := c.filesystem()
	if err != nil {
		return err
	}
	settings, err := f.Settings()
	if err != nil {
		return err
	}
	actions := []string{c.action}
	if len(settings.Targets) > 0 {
		actions = append(actions, efs+"DeleteMountTarget")
	}
	if err := c.askEFS(f, "", actions...); err != nil {
		return err
	}
	err = c.onContents(files, f)
	if err != nil || c.r.URL.Query().Get("force") != "true" {
		return err
	}
	exposed, err := files.Buckets(c.ctx, f)
	if err != nil {
		return err
	}
	for _, directory := range exposed {
		c.further = []string{"s3:DeleteBucket"}
		b, err := c.bucket(directory.Name)
		if err != nil {
			return err
		}
		if err := c.askS3(authz.Question{Bucket: b, Action: "s3:DeleteBucket"}); err != nil {
			return err
		}
	}
	return nil
}

func (c *check) onContents(files *gateway.Files, f *catalog.Filesystem) error {
	if c.who == nil {
		return nil
	}
	resource, err := guard.ResourceOf(f, c.region)
	if err != nil {
		return err
	}
	return resource.AuthorizeContents(c.ctx, files.Catalog, c.who, c.origin)
}

// onExposedDirectory needs what a mount would, because the bucket reads and writes the files.
func onExposedDirectory(c *check, body client.CreateFilesystemBucketRequest) error {
	files, f, err := c.filesystem()
	if err != nil {
		return err
	}
	if err := cmp.Or(c.onBucketCreation(body.Bucket, f.Owner), c.askEFS(f, "", guard.ActionMount, guard.ActionWrite)); err != nil {
		return err
	}
	return c.onBucketUser(files, f, &body)
}

func onNewReplica(c *check, body client.FilesystemReplicationRequest) error {
	files, f, err := c.filesystem()
	if err != nil {
		return err
	}
	c.usesKeys = true
	if err := c.askEFS(f, "", c.action, efs+"ReplicationRead"); err != nil {
		return err
	}
	replica, err := files.Find(c.ctx, body.To)
	if err == nil {
		return cmp.Or(c.reach(replica.Owner), c.mayCopy(f.Owner, replica.Owner), c.onOverwrittenFilesystem(files, replica))
	}
	if !store.Is(err, store.KindNotFound) {
		return err
	}
	settings, err := f.Settings()
	if err != nil {
		return err
	}
	return c.onFilesystemCreation(f.Owner, settings.Encryption != nil)
}

func (c *check) onOverwrittenFilesystem(files *gateway.Files, f *catalog.Filesystem) error {
	actions, err := guard.ReplicaActions(c.ctx, files.Catalog, f)
	if err != nil {
		return err
	}
	for _, action := range actions {
		if err := c.askEFS(f, "", efs+action); err != nil {
			return err
		}
	}
	return nil
}

// onNewShare needs what a superuser's mount would if the share is a copy, which keeps the files' owners.
func onNewShare(c *check, body client.CreateShareRequest) error {
	files, f, err := c.filesystem()
	if err != nil {
		return err
	}
	c.usesKeys = true
	err = cmp.Or(c.askEFS(f, "", c.action), c.onAdoptedDirectory(files, f, body.Name))
	if err != nil || body.From == nil {
		return err
	}
	source, err := c.files.findInScope(c.r, body.From.Filesystem)
	if err != nil {
		return err
	}
	body.From.Filesystem = source.ID()
	c.pinBody(&body)
	return cmp.Or(c.mayCopy(source.Owner, f.Owner), c.askEFS(source, "", guard.ActionMount, guard.ActionRoot), c.askEFS(f, "", guard.ActionWrite, guard.ActionRoot))
}

// onDeletedShare needs the deletion of the access point, and of the files under it, whoever owns them.
func onDeletedShare(c *check) error {
	_, f, err := c.filesystem()
	if err != nil {
		return err
	}
	settings, err := f.Settings()
	if err != nil {
		return err
	}
	c.usesKeys = true
	point := catalog.AccessPoint{ID: "*"} // an interrupted deletion may have left only the files
	for _, p := range settings.AccessPoints {
		if p.Token == c.r.PathValue("share") {
			point = p
		}
	}
	q := iam.Request{Action: c.action, Resource: f.AccessPointARN(c.region, point.ID), Owner: f.Owner, Keys: iam.Keys{}.ResourceTags(catalog.TagMap(point.Tags))}
	return cmp.Or(c.ask(q), c.askEFS(f, point.ID, guard.ActionWrite, guard.ActionRoot))
}
