package fileops

import (
	"cmp"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/store"
)

// The actions that EFS asks of the role that copies.
const (
	ActionReplicationRead  = Prefix + "ReplicationRead"
	ActionReplicationWrite = Prefix + "ReplicationWrite"
)

const actionEndReplication = Prefix + "DeleteReplicationConfiguration"

// Replicate is [catalog.Catalog.Replicate], and returns the source. Without a name, the replica is
// called after it. A replica has neither the tags nor the policy of its source, so who makes one gets
// at the data, and needs the actions that copy it.
func (s *Service) Replicate(c *caller.Caller, name, to string) (*catalog.Filesystem, error) {
	const action = Prefix + "CreateReplicationConfiguration"
	c.Performs(action)
	f, err := s.Find(c, name, nil, action, ActionReplicationRead)
	if err != nil {
		return nil, err
	}
	to = cmp.Or(to, f.Name+"-replica")
	if err := cmp.Or(Usable(f), s.Forbids(c, f, guard.ActionMount, guard.ActionRoot), s.authorizeReplica(c, f, to)); err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	replica, err := s.files.Replicate(c.Context(), s.keys, f, to)
	if err != nil {
		return nil, err
	}
	return f, s.files.Change(c.Context(), replica, func(settings *catalog.Settings) error {
		settings.Unprotected = false // for when it is released
		return nil
	})
}

// authorizeReplica needs the creation of the replica, or the use of what has its name. Taking a
// protected filesystem amounts to turning its protection off.
func (s *Service) authorizeReplica(c *caller.Caller, f *catalog.Filesystem, name string) error {
	to, err := s.files.Find(c.Context(), name)
	if store.Is(err, store.KindNotFound) || err == nil && to.Owner != f.Owner {
		settings, err := f.Settings()
		if err != nil {
			return err
		}
		return s.AuthorizeCreation(c, f.Owner, settings.Encryption != nil, nil)
	}
	if err != nil {
		return err
	}
	if err := s.Authorize(c, to, ActionReplicationWrite); err != nil {
		return err
	}
	settings, err := to.Settings()
	if err != nil || settings.Unprotected {
		return err
	}
	replica, err := s.files.Rows(to).Replica(c.Context())
	if err != nil || replica.Of != 0 {
		return err
	}
	return s.Authorize(c, to, Prefix+"UpdateFileSystemProtection")
}

// EndReplication is [catalog.Catalog.EndReplication]. It needs its action on the source, also if it
// names the replica. obstacle may refuse the filesystem for a reason of its API, and may be nil.
func (s *Service) EndReplication(c *caller.Caller, name string, obstacle func(*catalog.Filesystem) error) error {
	c.Performs(actionEndReplication)
	f, err := s.Find(c, name, nil, actionEndReplication)
	if err == nil && obstacle != nil {
		err = obstacle(f)
	}
	if err != nil {
		return err
	}
	source, _, _, err := s.files.Replicated(c.Context(), f)
	if err == nil && source != nil {
		err = s.Authorize(c, source, actionEndReplication)
	}
	if err != nil {
		return err
	}
	if err := c.Proceed(); err != nil {
		return err
	}
	return s.files.EndReplication(c.Context(), f)
}
