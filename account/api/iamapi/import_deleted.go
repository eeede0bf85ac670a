package iamapi

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// maxTombstones is as many users as an account may have by default. The oldest are forgotten.
const maxTombstones = 5000

// tombstone identifies a deleted user in few bytes, since every change rewrites the ledger.
func tombstone(path, name string) string {
	return fmt.Sprintf("%.6x", sha256.Sum256([]byte(path+name)))
}

// noteDeletion keeps later imports from bringing a user and its keys back. A group or policy may
// return: detaching it was an edit, which they do not undo.
func (l *ledger) noteDeletion(e *entity) {
	if e.user == nil || e.Imported == "" || l.wasDeleted(e.Path, e.Name) {
		return
	}
	l.Deleted = append(l.Deleted, tombstone(e.Path, e.Name))
	l.Deleted = l.Deleted[max(len(l.Deleted)-maxTombstones, 0):]
}

func (l *ledger) wasDeleted(path, name string) bool {
	return slices.Contains(l.Deleted, tombstone(path, name))
}

// userWasDeleted looks for both names that a user may have had, since the choice depends on who else exists.
func (m *importer) userWasDeleted(c *call, sourceName string) bool {
	return c.ledger.wasDeleted(m.Path, sourceName) || c.ledger.wasDeleted(m.Path, m.mappedName(users, sourceName))
}
