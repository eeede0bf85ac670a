package csi

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/client"
)

const defaultType = "gp3"

// volumeType has the limits that the driver needs to compute IOPS and to choose an error code.
// The cluster enforces them, and decides about types that are not listed.
type volumeType struct {
	minGiB, maxGiB           uint32
	minIOPS, maxIOPS, perGiB uint64 // zero if IOPS cannot be set
	takesThroughput          bool
}

var volumeTypes = map[string]volumeType{
	"gp3":       {minGiB: 1, maxGiB: 65_536, minIOPS: 3000, maxIOPS: 80_000, perGiB: 500, takesThroughput: true},
	"gp2":       {minGiB: 1, maxGiB: 16_384},
	"io1":       {minGiB: 4, maxGiB: 16_384, minIOPS: 100, maxIOPS: 64_000, perGiB: 50},
	"io2":       {minGiB: 4, maxGiB: 65_536, minIOPS: 100, maxIOPS: 256_000, perGiB: 1000},
	"st1":       {minGiB: 125, maxGiB: 16_384},
	"sc1":       {minGiB: 125, maxGiB: 16_384},
	"standard":  {minGiB: 1, maxGiB: 1024},
	"unlimited": {minGiB: 1, maxGiB: 65_536},
}

func checkSize(typeName string, sizeGiB uint32) error {
	t, known := volumeTypes[typeName]
	if known && (sizeGiB < t.minGiB || sizeGiB > t.maxGiB) {
		return status.Errorf(codes.OutOfRange, "a volume of type %s takes %d to %d GiB, not %d; request another size or type", typeName, t.minGiB, t.maxGiB, sizeGiB)
	}
	return nil
}

// scaledIOPS returns the IOPS nearest to perGiB times the size that a type allows, or 0 if it takes none.
func scaledIOPS(typeName string, sizeGiB, perGiB uint32) uint32 {
	t := volumeTypes[typeName]
	want := uint64(sizeGiB) * min(uint64(perGiB), t.perGiB)
	return uint32(min(max(want, t.minIOPS), t.maxIOPS))
}

// iopsPerGiBOf returns the iopsPerGB that a volume was created with, or 0.
func iopsPerGiBOf(v *client.Volume) uint32 {
	n, _ := strconv.ParseUint(v.Tags[iopsPerGiBTag], 10, 32) // 0 without the tag
	return uint32(n)
}

// grownIOPS returns the IOPS for a volume's new size, or 0 to keep them. IOPS that somebody has
// set to another value no longer follow the size.
func grownIOPS(v *client.Volume, sizeGiB uint32) uint32 {
	perGiB := iopsPerGiBOf(v)
	if perGiB == 0 || uint64(scaledIOPS(v.Type, v.SizeGiB, perGiB)) != v.IOPS {
		return 0
	}
	return scaledIOPS(v.Type, sizeGiB, perGiB)
}

// mutableParameters are those of a VolumeAttributesClass.
var mutableParameters = []string{"type", "iops", "throughput"}

// parseMutable reads a VolumeAttributesClass for volumes with an ID prefix.
func parseMutable(prefix string, given map[string]string) (client.VolumeUpdate, error) {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		switch {
		case strings.HasPrefix(name, metadataPrefix):
		case prefix != blockPrefix:
			return client.VolumeUpdate{}, invalid("only claims of kind block can be modified; remove the VolumeAttributesClass from the claim")
		case !slices.Contains(mutableParameters, name):
			return client.VolumeUpdate{}, invalid("a VolumeAttributesClass has no parameter %q; use %s", name, strings.Join(mutableParameters, ", "))
		}
	}
	iops, badIOPS := parseCount(given, "iops", `"6000"`)
	throughput, badThroughput := parseCount(given, "throughput", `"250" for 250 MiB/s`)
	return client.VolumeUpdate{Type: given["type"], IOPS: iops, ThroughputMiB: throughput}, cmp.Or(badIOPS, badThroughput)
}

// override gives a VolumeAttributesClass precedence. Its type also drops the values of the
// StorageClass that it does not take.
func (p *parameters) override(u client.VolumeUpdate) {
	t, retyped := volumeTypes[u.Type]
	if u.IOPS != 0 || retyped && t.maxIOPS == 0 {
		p.iops, p.iopsPerGiB = u.IOPS, 0
	}
	if u.ThroughputMiB != 0 || retyped && !t.takesThroughput {
		p.throughput = u.ThroughputMiB
	}
	p.volumeType = cmp.Or(u.Type, p.volumeType)
}
