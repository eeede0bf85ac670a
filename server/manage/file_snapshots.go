package manage

import (
	"cmp"
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// timeAsName is the form of a time that can be a file's name anywhere.
const timeAsName = "2006-01-02T15-04-05Z"

func filesystemSnapshotOf(s *machine.Snapshot) client.FilesystemSnapshot {
	return client.FilesystemSnapshot{Name: s.Name, Created: s.Taken.Std(), Bytes: s.Used.Bytes, Inodes: s.Used.Inodes + 1}
}

// TakeSnapshot takes a snapshot of a filesystem. Snapshots would escape a quota of file bytes, so only
// operators take them for an account that has one.
func (h *Files) TakeSnapshot(c *caller.Caller, name string, q client.CreateFilesystemSnapshotRequest) (*client.FilesystemSnapshot, error) {
	f, err := h.Ops.Find(c, name, nil, efs+"Backup")
	if err != nil {
		return nil, err
	}
	if !c.Operator() {
		settings, err := h.IAM.Settings(c.Context(), f.Owner)
		if err == nil && settings.Quota.FileBytes != 0 {
			err = store.Errorf(store.KindDenied, "take snapshot", "snapshots do not count towards the account's quota; ask an operator to take one")
		}
		if err != nil {
			return nil, err
		}
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	x, err := h.Files.Rows(f).TakeSnapshot(c.Context(), &machine.TakeSnapshot{Name: cmp.Or(q.Name, time.Now().UTC().Format(timeAsName))})
	if err != nil {
		return nil, err
	}
	return new(filesystemSnapshotOf(x)), nil
}

// Snapshots lists them.
func (h *Files) Snapshots(c *caller.Caller, name string) ([]client.FilesystemSnapshot, error) {
	f, err := h.describe(c, name)
	if err != nil {
		return nil, err
	}
	l, err := h.Files.Rows(f).Snapshots(c.Context())
	if err != nil {
		return nil, err
	}
	return viewsOf(l.List, filesystemSnapshotOf), nil
}

// DeleteSnapshot deletes one.
func (h *Files) DeleteSnapshot(c *caller.Caller, name, snapshot string) error {
	f, err := h.Ops.Open(c, name, efs+"Backup", "backup:DeleteRecoveryPoint")
	if err != nil {
		return err
	}
	return h.Files.Rows(f).DeleteSnapshot(c.Context(), &machine.DeleteSnapshot{Name: snapshot})
}
