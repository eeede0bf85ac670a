package filebucket

import (
	"crypto/md5"
	"encoding/binary"
	"fmt"
	"mime"
	"path"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/objectapi/checksum"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// Headers are extended attributes of this prefix and their name in lower case.
const (
	attrPrefix = "user."
	metaPrefix = attrPrefix + "x-amz-meta-"
)

// headers are the standard ones, by their attribute.
func headers(m *objects.Meta) map[string]*string {
	return map[string]*string{
		attrPrefix + "content-type": &m.ContentType, attrPrefix + "cache-control": &m.CacheControl,
		attrPrefix + "content-disposition": &m.ContentDisposition, attrPrefix + "content-encoding": &m.ContentEncoding,
		attrPrefix + "content-language": &m.ContentLanguage, attrPrefix + "expires": &m.Expires,
	}
}

// IsHeader reports whether an extended attribute holds a header of a file's object.
func IsHeader(attribute string) bool {
	return headers(&objects.Meta{})[attribute] != nil || strings.HasPrefix(attribute, metaPrefix)
}

// xattrs returns what is kept of a file's metadata. What files do not have is refused.
func xattrs(key string, m *objects.Meta) (out []machine.Xattr, err error) {
	for what, given := range map[string]bool{
		"tags": len(m.Tags) > 0, "storage classes": m.StorageClass != "", "redirects": m.Redirect != "",
	} {
		if given {
			return nil, s3err.Msg(s3err.NotImplemented, "This bucket is a directory of a filesystem, whose files have no "+what+".")
		}
	}
	for name, value := range headers(m) {
		if *value != "" && (value != &m.ContentType || *value != typeOf(key)) {
			out = append(out, machine.Xattr{Name: name, Value: []byte(*value)})
		}
	}
	for _, p := range m.User {
		if len(metaPrefix)+len(p.Name) > machine.MaxXattrName {
			return nil, s3err.New(s3err.MetadataTooLarge)
		}
		out = append(out, machine.Xattr{Name: metaPrefix + p.Name, Value: []byte(p.Value)})
	}
	return out, nil
}

// metaOf returns a file's metadata. Attributes that are no headers are the file's own matter.
func metaOf(key string, attrs []machine.Xattr) (m objects.Meta) {
	m.ContentType = typeOf(key)
	known := headers(&m)
	for _, a := range attrs {
		if v := known[a.Name]; v != nil {
			*v = headerText(a.Value)
		} else if name, ok := strings.CutPrefix(a.Name, metaPrefix); ok && validName(name) {
			m.User = append(m.User, objects.Pair{Name: name, Value: string(a.Value)})
		}
	}
	return m
}

// headerText returns a value that any program may have set as a header can have it.
func headerText(b []byte) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return -1
		}
		return r
	}, string(b))
}

// validName reports whether a header may be called so.
func validName(s string) bool {
	return s != "" && strings.Trim(s, "abcdefghijklmnopqrstuvwxyz0123456789!#$%&'*+-.^_`|~") == ""
}

// typeOf returns what a file's name says about its type.
func typeOf(key string) string {
	if t := mime.TypeByExtension(path.Ext(key)); t != "" {
		return t
	}
	return "binary/octet-stream"
}

const tagFormat = 1

// tagOf returns the tag of a file's bytes: u8 format | 16 B MD5 | u16 parts | u8 type of the
// checksum | u8 its algorithm | checksum.
func tagOf(r *objects.Record) string {
	b := append([]byte{tagFormat}, r.MD5[:]...)
	b = binary.BigEndian.AppendUint16(b, uint16(r.Parts))
	b = append(b, byte(r.Checksum.Type), byte(r.Checksum.Algorithm))
	return string(append(b, r.Checksum.Sum...))
}

// readTag sets what a tag says. A tag that is not known says nothing.
func readTag(r *objects.Record, tag string) (ok bool) {
	const fixed = 1 + md5.Size + 2 + 2
	if len(tag) < fixed || tag[0] != tagFormat {
		return false
	}
	copy(r.MD5[:], tag[1:])
	r.Parts = int(binary.BigEndian.Uint16([]byte(tag[1+md5.Size:])))
	r.Checksum = objects.Checksum{Type: checksum.Type(tag[fixed-2]), Algorithm: checksum.Algorithm(tag[fixed-1]), Sum: []byte(tag[fixed:])}
	return true
}

// record returns the object that a file's bytes are, without its metadata.
func record(s machine.State, size uint64, mtime int64, tag string) objects.Record {
	r := objects.Record{Size: int64(size), Modified: store.Time(mtime / 1e6), Version: versionOf(s)}
	if !readTag(&r, tag) {
		r.Override = fmt.Sprintf("%016x-%x", uint64(s.Ino), s.Data)
	}
	return r
}

// versionOf names a file's bytes: u64 number of the file | low u32 of that of its change.
func versionOf(s machine.State) (v objects.VersionID) {
	binary.BigEndian.PutUint64(v[:], uint64(s.Ino))
	binary.BigEndian.PutUint32(v[8:], uint32(s.Data))
	return v
}

// directoryRecord is the object that a directory is: there is nothing in it.
func directoryRecord(s machine.State, mtime int64) objects.Record {
	r := record(s, 0, mtime, "")
	r.Override, r.MD5 = "", md5.Sum(nil)
	r.ContentType = "application/x-directory"
	return r
}

func inoOf(v objects.VersionID) machine.Ino { return machine.Ino(binary.BigEndian.Uint64(v[:])) }
