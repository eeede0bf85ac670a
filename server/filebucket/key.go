package filebucket

import (
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// snapshots is the name under which every mount of the directory has its snapshots.
const snapshots = ".snapshots"

// pathOf returns where a key leads, and whether it is a directory's. A key that no path can be
// is an error of the client.
func (b *bucket) pathOf(key string) (p machine.Path, directory bool, err error) {
	name, directory := strings.CutSuffix(key, "/")
	p = machine.Path{Dir: b.at.Dir, Names: strings.Split(name, "/")}
	for _, s := range p.Names {
		why := ""
		switch {
		case s == "":
			why = "has an empty name between slashes"
		case s == "." || s == "..":
			why = "has the name " + strconv.Quote(s)
		case strings.Contains(s, "\x00"):
			why = "has a NUL character"
		case len(s) > machine.MaxName:
			why = "has a name of more than 255 bytes"
		}
		if why != "" {
			return p, directory, badKey(why)
		}
	}
	return p, directory, nil
}

func badKey(why string) error {
	return s3err.Msg(s3err.InvalidRequest, "This bucket is a directory of a filesystem, and the key "+why+".")
}

// newPath is pathOf for what is to be written. Nothing may hide the snapshots.
func (b *bucket) newPath(key string) (p machine.Path, directory bool, err error) {
	p, directory, err = b.pathOf(key)
	if err == nil && p.Names[0] == snapshots {
		err = badKey("begins with " + snapshots + ", where mounts find the snapshots")
	}
	return p, directory, err
}
