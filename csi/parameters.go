package csi

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// The values of the parameter kind.
const (
	kindBlock       = "block"
	kindAccessPoint = "access-point"
	kindFilesystem  = "filesystem"
)

// kindParameters are the StorageClass parameters of each kind.
var kindParameters = map[string][]string{
	kindBlock:       {"kind", "type", "iops", "iopsPerGB", "throughput", "encrypted", "key"},
	kindAccessPoint: {"kind", "filesystem", "encrypted", "key"},
	kindFilesystem:  {"kind", "throughput", "encrypted", "key"},
}

// metadataPrefix begins the parameters that Kubernetes' sidecars add.
const metadataPrefix = "csi.storage.k8s.io/"

var filesystemName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// parameters are those of a StorageClass.
type parameters struct {
	kind, volumeType, filesystem, key string
	iops, iopsPerGiB, throughput      uint32
	encrypted                         bool
	claim, namespace                  string
}

func parseParameters(given map[string]string) (p parameters, err error) {
	p = parameters{
		kind: cmp.Or(given["kind"], kindBlock), volumeType: given["type"], filesystem: given["filesystem"], key: given["key"],
		claim: given[metadataPrefix+"pvc/name"], namespace: given[metadataPrefix+"pvc/namespace"],
	}
	known := kindParameters[p.kind]
	if known == nil {
		return p, invalid("the StorageClass parameter kind is %q; use block, access-point or filesystem", p.kind)
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !slices.Contains(known, name) && !strings.HasPrefix(name, metadataPrefix) {
			return p, invalid("a StorageClass of kind %s has no parameter %q; use %s, or %sfstype", p.kind, name, strings.Join(known, ", "), metadataPrefix)
		}
	}
	p.iops, err = parseCount(given, "iops", `"6000"`)
	if err != nil {
		return p, err
	}
	p.iopsPerGiB, err = parseCount(given, "iopsPerGB", `"50"`)
	if err != nil {
		return p, err
	}
	if p.iops != 0 && p.iopsPerGiB != 0 {
		return p, invalid("the StorageClass has both iops and iopsPerGB; remove one of them")
	}
	p.throughput, err = parseCount(given, "throughput", `"250" for 250 MiB/s`)
	if err != nil {
		return p, err
	}
	p.encrypted, err = strconv.ParseBool(cmp.Or(given["encrypted"], strconv.FormatBool(p.key != "")))
	if err != nil {
		return p, invalid(`the StorageClass parameter encrypted is %q; use "true" or "false"`, given["encrypted"])
	}
	if p.key != "" && !p.encrypted {
		return p, invalid(`the StorageClass has a key, but encrypted is "false"; remove one of them`)
	}
	if p.kind == kindAccessPoint && !filesystemName.MatchString(p.filesystem) {
		return p, invalid(`the StorageClass parameter filesystem is %q; name the filesystem that the claims share, with up to 64 letters, digits and "._-"`, p.filesystem)
	}
	return p, nil
}

func parseCount(given map[string]string, name, example string) (uint32, error) {
	n, err := strconv.ParseUint(cmp.Or(strings.TrimSpace(given[name]), "0"), 10, 32)
	if err != nil {
		return 0, invalid("the parameter %s is %q; use a whole number, such as %s", name, given[name], example)
	}
	return uint32(n), nil
}

const (
	gib = 1 << 30
	// maxBytes keeps sizes from overflowing. The cluster has lower limits.
	maxBytes = 1 << 60
)

// sizeWithin returns the smallest multiple of unit in a range. It is at least least, and otherwise
// 1 GiB if the range leaves it open.
func sizeWithin(r *spec.CapacityRange, unit, least int64) (int64, error) {
	want := r.GetRequiredBytes()
	limit := cmp.Or(r.GetLimitBytes(), maxBytes)
	if want < 0 || limit < 0 {
		return 0, invalid("the requested size is negative")
	}
	if want > maxBytes {
		return 0, status.Errorf(codes.OutOfRange, "%d bytes are more than the limit of 1 EiB, or 64 TiB for a block volume", want)
	}
	size := (cmp.Or(want, least, min(gib, limit)) + unit - 1) / unit * unit
	if size < least {
		return 0, status.Errorf(codes.OutOfRange, "the source has %d bytes; request at least that much", least)
	}
	if size > limit {
		return 0, status.Errorf(codes.OutOfRange, "the size must be a multiple of %d bytes, and %d is above the limit of %d", unit, size, limit)
	}
	return size, nil
}

// fits reports whether a size satisfies a range.
func fits(size int64, r *spec.CapacityRange) bool {
	return size >= r.GetRequiredBytes() && size <= cmp.Or(r.GetLimitBytes(), size)
}

// multiNode reports whether several nodes may use a volume at once.
func multiNode(c *spec.VolumeCapability) bool {
	return strings.HasPrefix(c.GetAccessMode().GetMode().String(), "MULTI_NODE_")
}

func readerOnly(c *spec.VolumeCapability) bool {
	return strings.HasSuffix(c.GetAccessMode().GetMode().String(), "_READER_ONLY")
}

// checkCapabilities rejects what volumes with an ID prefix cannot do.
func checkCapabilities(prefix string, all ...*spec.VolumeCapability) error {
	if len(all) == 0 {
		return invalid("the request has no volume capability")
	}
	for _, c := range all {
		if err := checkPresent(c); err != nil {
			return err
		}
		switch fsType := c.GetMount().GetFsType(); {
		case c.GetBlock() != nil && prefix != blockPrefix:
			return invalid("volumeMode Block needs a StorageClass of kind block")
		case c.GetBlock() != nil || prefix != blockPrefix:
		case multiNode(c):
			return invalid("only one node at a time can mount ext4 or xfs; use ReadWriteOnce, volumeMode Block, or a StorageClass of kind access-point")
		case fsType != "" && formats[fsType] == nil:
			return invalid("the filesystem type %q is not supported; use ext4 or xfs", fsType)
		}
	}
	return nil
}

// mismatch names a parameter that an existing volume does not satisfy, or returns "". Defaults
// are not compared, and a copy of an encrypted source is encrypted without being asked to.
func (p parameters) mismatch(has parameters) string {
	switch {
	case p.encrypted && !has.encrypted:
		return "encrypted"
	case p.volumeType != "" && p.volumeType != has.volumeType:
		return "type"
	case p.iops != 0 && p.iops != has.iops:
		return "iops"
	case p.iopsPerGiB != 0 && p.iopsPerGiB != has.iopsPerGiB:
		return "iopsPerGB"
	case p.throughput != 0 && p.throughput != has.throughput:
		return "throughput"
	}
	return ""
}
