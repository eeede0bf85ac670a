package fileops

import (
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
)

// Update is a change of a filesystem's settings. What is nil stays.
type Update struct {
	Throughput *Throughput
	Lifecycle  *machine.Rules
	Backup     *bool
	Trash      *time.Duration
}

// Throughput is what [catalog.Catalog.SetThroughput] takes.
type Throughput struct {
	Mode  string
	MiBps float64
	Paced bool
}

func (u *Update) actions() (actions []string) {
	if u.Throughput != nil || u.Trash != nil || *u == (Update{}) {
		actions = append(actions, ActionUpdate)
	}
	if u.Lifecycle != nil {
		actions = append(actions, Prefix+"PutLifecycleConfiguration")
	}
	if u.Backup != nil {
		actions = append(actions, Prefix+"PutBackupPolicy")
	}
	return actions
}

// Update changes nothing unless the caller has the action of each setting.
func (s *Service) Update(c *caller.Caller, name string, u Update) (*catalog.Filesystem, error) {
	actions := u.actions()
	c.Performs(actions...)
	f, err := s.Find(c, name, nil, actions[0], actions[1:]...)
	if err == nil {
		err = Usable(f)
	}
	if err == nil && u.Trash != nil {
		err = s.authorizeTrashPeriod(c, f, *u.Trash)
	}
	if err != nil {
		return nil, err
	}
	err = c.Proceed()
	ctx := c.Context()
	if err == nil && u.Throughput != nil {
		err = s.files.SetThroughput(ctx, f, u.Throughput.Mode, u.Throughput.MiBps, u.Throughput.Paced)
	}
	if err == nil && u.Lifecycle != nil {
		err = s.files.SetLifecycle(ctx, f, *u.Lifecycle)
	}
	if err == nil && u.Backup != nil {
		err = s.files.SetBackup(ctx, f, *u.Backup)
	}
	if err == nil && u.Trash != nil {
		err = s.files.SetTrash(ctx, f, *u.Trash)
	}
	return f, err
}

// authorizeTrashPeriod treats a shorter period as emptying the trash.
func (s *Service) authorizeTrashPeriod(c *caller.Caller, f *catalog.Filesystem, period time.Duration) error {
	keep, err := s.files.Rows(f).TrashTime(c.Context())
	if err != nil || period >= time.Duration(keep)*time.Millisecond {
		return err
	}
	return s.Authorize(c, f, guard.ActionWrite, guard.ActionRoot)
}
