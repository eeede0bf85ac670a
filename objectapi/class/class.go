// Package class is the one table of S3's storage classes: where each keeps its data, and
// the minimums by which it is accounted. It is pure.
//
// Source: "Understanding and managing Amazon S3 storage classes" in the S3 user guide.
package class

import (
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// The names, as x-amz-storage-class has them.
const (
	Standard           = "STANDARD"
	ReducedRedundancy  = "REDUCED_REDUNDANCY"
	IntelligentTiering = "INTELLIGENT_TIERING"
	StandardIA         = "STANDARD_IA"
	OneZoneIA          = "ONEZONE_IA"
	GlacierIR          = "GLACIER_IR"
	Glacier            = "GLACIER"
	DeepArchive        = "DEEP_ARCHIVE"
)

// Class is a storage class.
type Class struct {
	Name       string
	Placement  store.Class // of new objects; intelligent tiering moves them on
	MinBytes   int64       // a smaller object is accounted as this large
	ExtraBytes int64       // accounted on top of each object
	MinDays    int         // an object that goes earlier is accounted for so many days
	Archived   bool        // compressed, and not readable until it is restored
}

// In bytes: the least size that the classes for infrequent access account, and what the
// archive classes add for an object's name and index.
const (
	small = 128 << 10
	index = (8 + 32) << 10
)

var all = []Class{
	{Name: Standard, Placement: store.ClassStandard},
	{Name: ReducedRedundancy, Placement: store.ClassStandard},
	{Name: IntelligentTiering, Placement: store.ClassStandard},
	{Name: StandardIA, Placement: store.ClassWide, MinBytes: small, MinDays: 30},
	{Name: OneZoneIA, Placement: store.ClassOneZone, MinBytes: small, MinDays: 30},
	{Name: GlacierIR, Placement: store.ClassWide, MinBytes: small, MinDays: 90},
	{Name: Glacier, Placement: store.ClassArchive, ExtraBytes: index, MinDays: 90, Archived: true},
	{Name: DeepArchive, Placement: store.ClassArchive, ExtraBytes: index, MinDays: 180, Archived: true},
}

// All returns the classes, from the warmest to the coldest.
func All() []Class { return slices.Clone(all) }

// Of returns the class of a name. The empty one is STANDARD, as in the row of an object.
func Of(name string) (c Class, ok bool) {
	for _, c := range all {
		if c.Name == name || name == "" {
			return c, true
		}
	}
	return Class{}, false
}

// Accounted returns the bytes that an object of that size is accounted with.
func (c Class) Accounted(size int64) int64 { return max(size, c.MinBytes) + c.ExtraBytes }
