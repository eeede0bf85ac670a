package efs

import (
	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/fileapi/fileops"
)

// backup is a backup policy on the wire.
type backup struct{ BackupPolicy struct{ Status string } }

func backupIs(on bool) (b backup) {
	if b.BackupPolicy.Status = "DISABLED"; on {
		b.BackupPolicy.Status = "ENABLED"
	}
	return b
}

func describeBackup(q *request) (any, error) {
	f, err := q.find(q.id)
	if err != nil {
		return nil, err
	}
	s, err := f.Settings()
	if err != nil {
		return nil, err
	}
	return backupIs(s.Backup.On()), nil
}

func putBackup(q *request) (any, error) {
	var in backup
	if err := q.body(&in); err != nil {
		return nil, err
	}
	on := in == backupIs(true)
	if in != backupIs(on) {
		return nil, &access.Error{Status: 400, Code: "ValidationException", Message: "The Status of a BackupPolicy can be set to ENABLED or DISABLED."}
	}
	_, err := q.ops.Update(q.caller, q.named(q.id), fileops.Update{Backup: &on})
	return in, err
}
