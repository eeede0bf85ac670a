package filebucket

import (
	"path"
	"regexp"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/clustertime"
)

// TemporaryPrefix and a random ID are the name of a file that the console is still uploading.
const TemporaryPrefix = ".upload-"

// TemporaryLife is how long a console upload may pause. No console session lasts as long.
const TemporaryLife = 24 * time.Hour

var temporaryName = regexp.MustCompile(`^` + regexp.QuoteMeta(TemporaryPrefix) + `[A-Z2-7]{26}$`)

// IsTemporary reports whether a path names the temporary file of a console upload.
func IsTemporary(at string) bool {
	_, name := path.Split(at)
	return temporaryName.MatchString(name)
}

// uploading reports whether an entry is a console upload that may still complete. An abandoned one
// must be listed, or S3 clients could never delete its directory.
func uploading(x *machine.Listed) bool {
	if x.Group || x.Tag != "" { // only files stored through S3 have a tag
		return false
	}
	return IsTemporary(x.Path) && clustertime.Now().Sub(time.Unix(0, x.Mtime)) <= TemporaryLife
}
