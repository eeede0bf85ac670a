package iam

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/cairn-storage/cairn/internal/durable"
)

// keptSignOuts is an entry of the file of [Service.KeepSignOutsIn], which is a JSON list.
type keptSignOuts struct {
	Owner, Name string
	SignOuts    *signOuts
}

// KeepSignOutsIn names the file in which sign-outs wait for a quorum, so that they survive a restart, and
// reads it. Call it before the first sign-out. [Service.SaveSignOuts] removes the file.
func (s *Service) KeepSignOutsIn(path string) error {
	u := &s.signOuts
	u.mu.Lock()
	defer u.mu.Unlock()
	u.path = path
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var kept []keptSignOuts
	if err := json.Unmarshal(text, &kept); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	u.rows = map[signOutRow]*signOuts{}
	for _, k := range kept {
		if k.SignOuts != nil {
			u.rows[signOutRow{k.Owner, k.Name}] = k.SignOuts
		}
	}
	return nil
}

// keep makes the file match the unsaved sign-outs.
func (u *unsavedSignOuts) keep() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.path == "" {
		return nil
	}
	if len(u.rows) == 0 {
		if err := os.Remove(u.path); !errors.Is(err, os.ErrNotExist) {
			return err
		}
		return nil
	}
	var kept []keptSignOuts
	for row, ended := range u.rows {
		kept = append(kept, keptSignOuts{row.owner, row.name, ended})
	}
	text, err := json.Marshal(kept)
	if err != nil {
		return err
	}
	return durable.WriteFile(u.path, text, 0o600)
}
