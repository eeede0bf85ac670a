package catalog

import (
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// VolumeID names a volume of the cluster. As text it is what EC2's ids look like:
// "vol-" and 17 hex digits, nine of the family's number and eight of the volume's
// number in it. So an id needs no look-up.
type VolumeID struct {
	Family store.NS
	Branch machine.Branch
}

// SnapshotID names a snapshot of the cluster; as text, "snap-" and 17 hex digits.
type SnapshotID struct {
	Family store.NS
	Number machine.SnapshotID
}

const (
	volumePrefix   = machine.VolumePrefix
	snapshotPrefix = "snap-"
)

// String returns the id as text.
func (v VolumeID) String() string { return machine.FormatID(volumePrefix, v.Family, uint32(v.Branch)) }

// String returns the id as text.
func (s SnapshotID) String() string {
	return machine.FormatID(snapshotPrefix, s.Family, uint32(s.Number))
}

// ParseVolumeID reads what [VolumeID.String] wrote; all else is
// [store.KindInvalid].
func ParseVolumeID(s string) (VolumeID, error) {
	family, n, err := parse(volumePrefix, s)
	return VolumeID{family, machine.Branch(n)}, err
}

// ParseSnapshotID reads what [SnapshotID.String] wrote; all else is
// [store.KindInvalid].
func ParseSnapshotID(s string) (SnapshotID, error) {
	family, n, err := parse(snapshotPrefix, s)
	return SnapshotID{family, machine.SnapshotID(n)}, err
}

func parse(prefix, s string) (store.NS, uint32, error) {
	digits, ok := strings.CutPrefix(s, prefix)
	if ok && len(digits) == 17 && strings.ToLower(digits) == digits {
		family, err1 := strconv.ParseUint(digits[:9], 16, 36)
		n, err2 := strconv.ParseUint(digits[9:], 16, 32)
		if err1 == nil && err2 == nil && family != 0 && n != 0 {
			return store.MakeNS(store.KindBlock, family), uint32(n), nil
		}
	}
	return 0, 0, &store.Error{
		Op: "read id", Kind: store.KindInvalid, Resource: strconv.Quote(s),
		Hint: "an id is " + prefix + " and 17 hex digits",
	}
}
