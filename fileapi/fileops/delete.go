package fileops

import (
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
)

// Delete is [catalog.Catalog.Delete]. It also needs the deletion of the filesystem's mount targets.
// obstacle may refuse the filesystem for a reason of its API.
func (s *Service) Delete(c *caller.Caller, name string, force bool, obstacle func(*catalog.Filesystem, *catalog.Settings) error) error {
	const action = Prefix + "DeleteFileSystem"
	c.Performs(action)
	f, err := s.Find(c, name, nil, action)
	if err != nil {
		return err
	}
	settings, err := f.Settings()
	if err != nil {
		return err
	}
	if !f.Deleting {
		err = s.forbidsContents(c, f, settings)
	}
	if err == nil {
		err = obstacle(f, settings)
	}
	if err == nil && len(settings.Targets) > 0 {
		err = s.Authorize(c, f, Prefix+"DeleteMountTarget")
	}
	if err != nil {
		return err
	}
	if err := c.Proceed(); err != nil || f.Deleting {
		return err
	}
	return s.files.Delete(c.Context(), f, force)
}

// forbidsContents refuses a caller who is denied the deletion of what goes with a filesystem: its
// access points, its snapshots, and the replication that fills it. They need no Allow.
func (s *Service) forbidsContents(c *caller.Caller, f *catalog.Filesystem, settings *catalog.Settings) error {
	source, _, _, err := s.files.Replicated(c.Context(), f)
	if err == nil && source != nil && source.ID() != f.ID() {
		err = s.forbids(c, actionEndReplication, source, f)
	}
	if err != nil {
		return err
	}
	for _, p := range settings.AccessPoints {
		if err := c.Forbids(s.OnAccessPoint(Prefix+"DeleteAccessPoint", f, &p)); err != nil {
			return err
		}
	}
	refusal := s.forbids(c, "backup:DeleteRecoveryPoint", f)
	if refusal == nil {
		return nil
	}
	snapshots, err := s.files.Rows(f).Snapshots(c.Context())
	if err != nil || len(snapshots.List) == 0 {
		return err
	}
	return refusal
}

func (s *Service) forbids(c *caller.Caller, action string, filesystems ...*catalog.Filesystem) error {
	for _, f := range filesystems {
		q, err := s.Request(c, f, action, "", nil)
		if err != nil {
			return err
		}
		if err := c.Forbids(q); err != nil {
			return err
		}
	}
	return nil
}

// OnAccessPoint returns what IAM is asked about an action on an access point.
func (s *Service) OnAccessPoint(action string, f *catalog.Filesystem, p *catalog.AccessPoint) iam.Request {
	return iam.Request{Action: action, Resource: f.AccessPointARN(s.region, p.ID), Owner: f.Owner, Keys: iam.Keys{}.ResourceTags(catalog.TagMap(p.Tags))}
}
