package csi

import (
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// The prefixes of IDs. Kubernetes stores IDs, so their forms never change:
//
//	block/VOLUME          block/SNAPSHOT-ID
//	files/FS/SHARE        files/FS@SNAPSHOT[/own]
//	files/FS              a whole filesystem, which the driver only mounts
//	s3://BUCKET[/PREFIX]  likewise
const (
	blockPrefix  = "block/"
	filesPrefix  = "files/"
	bucketPrefix = "s3://"
)

// handle is a parsed volume ID.
type handle struct {
	prefix string
	name   string // of the volume, filesystem or bucket
	share  string
}

func (h handle) String() string {
	if h.share != "" {
		return h.prefix + h.name + "/" + h.share
	}
	return h.prefix + h.name
}

const namePattern = `[A-Za-z0-9][A-Za-z0-9._-]*`

var handlePattern = regexp.MustCompile(`^(?:(block/)(` + namePattern + `)|(files/)(` + namePattern + `)(?:/(` + namePattern + `))?|(s3://)(.+))$`)

func parseHandle(id string) (handle, error) {
	if err := required("volume ID", id); err != nil {
		return handle{}, err
	}
	m := handlePattern.FindStringSubmatch(id)
	if m == nil {
		return handle{}, status.Errorf(codes.NotFound, "the volumeHandle %q is none of block/VOLUME, files/FILESYSTEM, files/FILESYSTEM/SHARE and s3://BUCKET/PREFIX", id)
	}
	return handle{prefix: m[1] + m[3] + m[6], name: m[2] + m[4] + m[7], share: m[5]}, nil
}

var plainName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,47}$`)

// cairnName returns the name in Cairn for one that the orchestrator chose. Those of Kubernetes,
// such as pvc-UUID, stay as they are.
func cairnName(name string) string {
	// The first three begin Cairn's IDs.
	if kind, _, _ := strings.Cut(name, "-"); plainName.MatchString(name) && kind != "vol" && kind != "snap" && kind != "fs" && kind != "csi" {
		return name
	}
	return "csi-" + digest(name)
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:16])
}
