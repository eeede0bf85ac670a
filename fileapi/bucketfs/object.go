package bucketfs

import (
	"maps"
	"net/http"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// object is what a file or a directory has in the bucket.
type object struct {
	tag   string // the ETag; "": there is no object
	size  int64
	mtime int64 // nanoseconds since the Unix epoch
	mode  uint16
	uid   uint32
	gid   uint32
	headers
}

// headers are kept when an object is written again.
type headers struct {
	kind, cache, disposition, encoding, language *string
	class                                        types.StorageClass
	meta                                         map[string]string
	extra                                        http.Header // see extraHeaders
}

// modeKept are the bits of a mode that count: a bucket makes nobody another user.
const modeKept = machine.ModePerm | machine.ModeSticky

// unowned returns the attributes of what has none. Its time is that of the mount.
func (fs *FS) unowned(dir bool) object {
	o := object{mode: fs.cfg.Mode & modeKept, uid: fs.cfg.UID, gid: fs.cfg.GID, mtime: fs.began.UnixNano()}
	if !dir {
		o.mode &= 0o666
	}
	return o
}

func (fs *FS) objectOf(h *s3.HeadObjectOutput, dir bool) *object {
	o := fs.unowned(dir)
	o.tag, o.size = aws.ToString(h.ETag), aws.ToInt64(h.ContentLength)
	o.headers = headers{
		h.ContentType, h.CacheControl, h.ContentDisposition, h.ContentEncoding, h.ContentLanguage, h.StorageClass, h.Metadata,
		extraHeaders(h),
	}
	if h.LastModified != nil {
		o.mtime = h.LastModified.UnixNano()
	}
	o.readMeta()
	return &o
}

// The names of attributes in the metadata are those of s3fs, and of rclone: numbers are
// decimal, a mode has the type of the file in it.
const (
	metaMtime = "mtime"
	metaMode  = "mode"
	metaUID   = "uid"
	metaGID   = "gid"
)

// readMeta takes what the metadata says. What makes no sense there says nothing.
func (o *object) readMeta() {
	if t, ok := parseTime(o.meta[metaMtime]); ok {
		o.mtime = t
	}
	if m, err := strconv.ParseUint(o.meta[metaMode], 10, 32); err == nil {
		if m > 0xFFFF { // rclone's are octal, and with the type are more than any decimal one
			m, err = strconv.ParseUint(o.meta[metaMode], 8, 32)
		}
		if err == nil {
			o.mode = uint16(m) & modeKept
		}
	}
	for name, id := range map[string]*uint32{metaUID: &o.uid, metaGID: &o.gid} {
		if n, err := strconv.ParseUint(o.meta[name], 10, 32); err == nil {
			*id = uint32(n)
		}
	}
}

// metadata returns what is to be stored with the object.
func (o *object) metadata(dir bool) map[string]string {
	m := maps.Clone(o.meta)
	if m == nil {
		m = map[string]string{}
	}
	kind := uint64(0o100000)
	if dir {
		kind = 0o040000
	}
	m[metaMtime] = formatTime(o.mtime)
	m[metaMode] = strconv.FormatUint(kind|uint64(o.mode), 10)
	m[metaUID] = strconv.FormatUint(uint64(o.uid), 10)
	m[metaGID] = strconv.FormatUint(uint64(o.gid), 10)
	return m
}

// formatTime writes a time as seconds with nine decimals.
func formatTime(ns int64) string {
	sign := ""
	if ns < 0 {
		sign, ns = "-", -ns
	}
	nine := strconv.FormatInt(ns%1e9+1e9, 10)[1:]
	return sign + strconv.FormatInt(ns/1e9, 10) + "." + nine
}

// parseTime reads seconds with as many decimals as there are.
func parseTime(s string) (ns int64, ok bool) {
	digits, negative := strings.CutPrefix(s, "-")
	whole, part, _ := strings.Cut(digits, ".")
	sec, err := strconv.ParseUint(whole, 10, 33) // until 2242
	if err != nil {
		return 0, false
	}
	frac, err := strconv.ParseUint((part + "000000000")[:9], 10, 32)
	if err != nil {
		return 0, false
	}
	ns = int64(sec)*1e9 + int64(frac)
	if negative {
		ns = -ns
	}
	return ns, true
}
