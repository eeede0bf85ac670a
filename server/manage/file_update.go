package manage

import (
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Update changes the settings of a filesystem.
func (h *Files) Update(c *caller.Caller, name string, q client.FilesystemUpdate) error {
	const day, most = 24 * time.Hour, machine.MaxTrash / (24 * 3600_000)
	switch {
	case q == client.FilesystemUpdate{}:
		return store.Errorf(store.KindInvalid, "change filesystem", "nothing to change; set trash_days, throughput, lifecycle or backup")
	case q.TrashDays != nil && (*q.TrashDays < 0 || *q.TrashDays > most):
		return store.Errorf(store.KindInvalid, "change filesystem", "trash_days must be between 0 and %d", most)
	}
	u := fileops.Update{Backup: q.Backup}
	if q.Throughput != "" {
		mode, rate := wantedThroughput(q.Throughput)
		u.Throughput = &fileops.Throughput{Mode: mode, MiBps: rate}
	}
	if q.Lifecycle != "" {
		rules, err := wantedRules(q.Lifecycle)
		if err != nil {
			return err
		}
		u.Lifecycle = &rules
	}
	if q.TrashDays != nil {
		u.Trash = new(time.Duration(*q.TrashDays) * day)
	}
	_, err := h.Ops.Update(c, name, u)
	return err
}
