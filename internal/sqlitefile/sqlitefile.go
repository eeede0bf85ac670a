// Package sqlitefile knows the names of the recovery files that SQLite keeps beside a database.
//
// SQLite applies whatever file has such a name when it opens the database. One from another state of the
// database undoes committed transactions, and so does a missing write-ahead log. A restore therefore
// treats a database and its recovery files as one.
package sqlitefile

import (
	"path"
	"strings"
)

// What SQLite appends to the name of a database.
const (
	Journal = "-journal" // the old pages of a transaction; deleting it commits
	WAL     = "-wal"     // committed pages that the database may lack
	Index   = "-shm"     // an index of the WAL, which SQLite can rebuild
)

// Suffixes lists them all.
var Suffixes = []string{Journal, Index, WAL}

// Database returns the name or path of the database that a file would be a recovery file of, or "".
func Database(name string) string {
	for _, suffix := range Suffixes {
		database, ok := strings.CutSuffix(name, suffix)
		_, base := path.Split(database)
		if ok && base != "" && base != "." && base != ".." {
			return database
		}
	}
	return ""
}
