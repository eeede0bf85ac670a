package console

import (
	"archive/zip"
	"cmp"
	"compress/flate"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// maxZipped bounds the entries of a zip, whose directory is kept in memory until the end.
const maxZipped = 50_000

var errZipTooLarge = invalid("A zip can have %s entries. Download smaller folders, or use an S3 client or a mount.", ui.Count(maxZipped))

// member is a file or folder of a zip.
type member struct {
	key      string
	mode     os.FileMode
	modified time.Time
	write    func(io.Writer) error // nil for a folder
}

// errMemberDeleted is returned by a member's write before its first byte. The zip goes on without it.
var errMemberDeleted = errors.New("the file was deleted")

// addTo writes the header only when it knows that the member is not deleted.
func (m member) addTo(archive *zip.Writer, name string) (err error) {
	header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: m.modified}
	header.SetMode(m.mode)
	open := sync.OnceValues(func() (io.Writer, error) { return archive.CreateHeader(header) })
	if m.write != nil {
		err = m.write(lazyWriter(open))
	}
	if err == errMemberDeleted {
		return nil
	}
	return cmp.Or(err, failure(open()))
}

// lazyWriter writes to the writer that it returns.
type lazyWriter func() (io.Writer, error)

func (open lazyWriter) Write(p []byte) (int, error) {
	w, err := open()
	if err != nil {
		return 0, err
	}
	return w.Write(p)
}

// zipRoute sends the URL's folder, or with POST the selection. gather returns the members at and below
// keys, after checking that all can be read.
func zipRoute(path string, gather func(v *visit, keys []string) ([]member, error)) Route {
	return Route{Methods: []string{http.MethodGet, http.MethodPost}, Path: path, serve: func(v *visit) error {
		folder := v.query("prefix")
		keys := []string{folder}
		if folder != "" && !isFolder(folder) {
			return invalid("A folder’s prefix ends with a slash.")
		}
		if v.r.Method == http.MethodPost {
			if err := readForm(v.w, v.r, intake.Documents); err != nil {
				return err
			}
			s, err := v.selection()
			if err != nil {
				return err
			}
			keys = s.keys()
			if len(keys) == 1 && !isFolder(keys[0]) {
				return redirect(href(v.top().URL+"/download", "key", keys[0]))
			}
		}
		if !v.console.zips.Take(v.who.CanonicalID, maxZips, maxZips/2) {
			return &refusal{http.StatusServiceUnavailable, "This node is sending too many zips. Try again later, or use another node."}
		}
		defer v.console.zips.Release(v.who.CanonicalID)
		defer v.limit(5 * actionTime)()
		members, err := gather(v, keys)
		if err != nil {
			return err
		}
		v.ctx = v.r.Context()
		v.describeContent(v.toFolderOf(cmp.Or(when(len(keys) == 1, keys[0]), folder)).Text+".zip", "")
		if v.r.Method != http.MethodHead && writeZip(paced{v}, folder, members) != nil {
			panic(http.ErrAbortHandler) // the browser must not take a part for the whole
		}
		return nil
	}}
}

// maxZips is how many zips a node sends at a time.
const maxZips = 16

// writeZip streams a zip. After an error, the stream ends within a member and has no directory, so
// programs reject it even if a proxy hides the broken connection.
func writeZip(w io.Writer, folder string, members []member) error {
	archive := zip.NewWriter(w)
	// Programs that read a zip as a stream need the framing of Deflate. Compressing would cost the node's CPU.
	framer, _ := flate.NewWriter(nil, flate.NoCompression) // the level is valid
	archive.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) {
		framer.Reset(w)
		return framer, nil
	})
	for i, name := range zipNames(folder, members) {
		if name == "" {
			continue
		}
		if err := members[i].addTo(archive, name); err != nil {
			// Programs look for the directory in the last 64 KiB, where a member that is a zip has its own.
			return errors.Join(err, archive.Flush(), failure(w.Write(make([]byte, 128<<10))))
		}
	}
	return archive.Close()
}

// zipNames returns distinct paths that stay within the directory in which the zip is unpacked. That of
// the folder itself is empty.
func zipNames(folder string, members []member) []string {
	names := make([]string, len(members))
	taken := map[string]int{}
	for i, m := range members {
		rest := strings.TrimPrefix(m.key, folder)
		switch {
		case m.write != nil:
			names[i] = safePath(rest)
		case rest != "":
			names[i] = safePath(strings.TrimSuffix(rest, "/")) + "/"
		}
		for dir, _ := path.Split(names[i]); dir != ""; dir, _ = splitKey(dir) {
			taken[strings.TrimSuffix(dir, "/")] = 1
		}
	}
	for i, name := range names {
		for members[i].write != nil && taken[names[i]] > 0 {
			taken[name]++
			names[i] = fmt.Sprint(name, "~", taken[name])
		}
		taken[names[i]]++
	}
	return names
}

var (
	unsafeInName = strings.NewReplacer(`\`, "_", "\x00", "_")
	driveLetter  = regexp.MustCompile(`^([A-Za-z]):`)
)

func safePath(key string) string {
	parts := strings.Split(unsafeInName.Replace(driveLetter.ReplaceAllString(key, "${1}_")), "/")
	for i, part := range parts {
		if strings.Trim(part, ". ") == "" {
			parts[i] = "_" + part
		}
	}
	return strings.Join(parts, "/")
}

func gatherObjects(v *visit, keys []string) (members []member, _ error) {
	for _, key := range keys {
		before := len(members)
		for token, more := "", true; more; more = token != "" {
			l, err := v.objectsAt(key, token, changeBatch)
			if err != nil {
				return nil, err
			}
			if len(members)+len(l.entries) > maxZipped {
				return nil, errZipTooLarge
			}
			_, _, err = inLanes(l.entries, func(e entry) error {
				if e.isMarker() {
					return nil
				}
				return failure(v.objectOf(e).checkReadable())
			})
			if err != nil {
				return nil, err
			}
			for _, e := range l.entries {
				o := v.objectOf(e)
				if e.isMarker() {
					members = append(members, member{e.key, os.ModeDir | 0o755, e.modified, nil})
					continue
				}
				members = append(members, member{e.key, 0o644, e.modified, o.send})
			}
			token = l.next
		}
		if len(members) == before && key != "" {
			return nil, notFound(key)
		}
	}
	return members, nil
}

// send writes all the object's bytes, or fails.
func (o object) send(w io.Writer) error {
	out, err := o.S3.GetObject(o.ctx, &s3.GetObjectInput{Bucket: &o.bucket, Key: &o.key})
	if err != nil {
		return err
	}
	defer out.Body.Close()
	n, err := io.Copy(w, out.Body)
	if err == nil && n != aws.ToInt64(out.ContentLength) {
		return io.ErrUnexpectedEOF
	}
	return err
}
