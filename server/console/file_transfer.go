package console

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/store"
)

func downloadFile(v *visit) error {
	defer v.limit(fileTime)()
	n, err := v.findFile(v.query("key"))
	if err != nil {
		return err
	}
	return v.mounted.Read(v.r.Context(), n, func(content backend.Content) error {
		v.describeContent(path.Base(n.Path), "")
		content.Serve(paced{v}, v.r)
		return nil
	})
}

// gatherFiles leaves out unfinished uploads, and sockets, pipes and devices, which have no content.
func gatherFiles(v *visit, keys []string) (members []member, _ error) {
	if _, err := v.filesystem(); err != nil {
		return nil, err
	}
	names, err := v.walkFiles(keys, maxZipped, errZipTooLarge)
	if err != nil {
		return nil, err
	}
	for _, n := range slices.DeleteFunc(names, backend.Name.IsUpload) {
		m := member{key: keyOf(n), mode: os.FileMode(n.Mode).Perm(), modified: time.Unix(0, n.Mtime)}
		switch n.Type {
		case machine.TypeDir:
			m.mode |= os.ModeDir
		case machine.TypeSymlink:
			m.mode |= os.ModeSymlink
			m.write = func(w io.Writer) error { return failure(io.WriteString(w, n.Target)) }
		case machine.TypeFile:
			if err := v.mounted.Check(v.ctx, n, machine.MayRead); err != nil {
				return nil, err
			}
			m.write = func(w io.Writer) error { return v.zipFile(w, n) }
		default:
			continue
		}
		members = append(members, m)
	}
	return members, nil
}

func (v *visit) zipFile(w io.Writer, n backend.Name) error {
	err := v.mounted.Read(v.ctx, n, func(content backend.Content) error { return failure(io.Copy(w, content)) })
	if store.ReasonOf(err) == machine.ReasonName {
		return errMemberDeleted
	}
	return err
}

// uploadFile is [upload] for a filesystem. Parts have the parameter offset, and the completion has size.
func uploadFile(v *visit) error {
	defer v.limit(cmp.Or(when(v.r.Method == http.MethodPut, time.Hour), actionTime))()
	m, err := v.mount()
	if err != nil {
		return v.endUpload(nil, err)
	}
	id, inode, _ := strings.Cut(v.query("upload"), ".")
	ino, _ := strconv.ParseUint(inode, 10, 64) // only a repeated completion needs it
	begun := v.query("upload") != ""
	u := &backend.Upload{Mount: m, Path: v.query("key"), ID: cmp.Or(id, rand.Text()), Ino: machine.Ino(ino)}
	number := func(name string) int64 {
		n, err := strconv.ParseInt(v.query(name), 10, 64)
		if err != nil {
			return -1 // which the upload rejects
		}
		return n
	}
	switch {
	case v.r.Method == http.MethodDelete:
		err = u.Abort(v.ctx)
	case !begun:
		err = v.beginUpload(u)
	case v.r.Method == http.MethodPut:
		err = u.Write(v.ctx, number("offset"), paced{v})
	default:
		err = u.Complete(v.ctx, number("size"))
	}
	return v.endUpload(map[string]string{"upload": fmt.Sprintf("%s.%d", u.ID, uint64(u.Ino))}, err)
}

// beginUpload also completes the upload if the request has the whole file.
func (v *visit) beginUpload(u *backend.Upload) (err error) {
	defer func() {
		if err != nil {
			_ = u.Abort(v.ctx) // the first error matters
		}
	}()
	if v.r.Method != http.MethodPut { // only a large file is worth a listing
		ctx, cancel := context.WithTimeout(v.ctx, scanTime)
		_ = u.RemoveExpired(ctx, clustertime.Now()) // the upload does not depend on it
		cancel()
	}
	err = u.Begin(v.ctx)
	if err != nil || v.r.Method != http.MethodPut {
		return err
	}
	if err := u.Write(v.ctx, 0, paced{v}); err != nil {
		return err
	}
	return u.Complete(v.ctx, v.r.ContentLength)
}
