package lifecycle

import (
	"slices"

	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/tiering"
	"github.com/cairn-storage/cairn/store"
)

// waterfall has the classes that transitions lead to. Objects only move down.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/lifecycle-transition-general-considerations.html
var waterfall = []string{
	class.StandardIA, class.IntelligentTiering, class.OneZoneIA, class.GlacierIR, class.Glacier, class.DeepArchive,
}

const (
	// infrequentDays is how old an object must be to enter a class of infrequent
	// access, and how long a rule must leave it there.
	infrequentDays = 30
	// smallObject is the size in bytes below which transitions leave an object alone,
	// unless the rule has sizes of its own.
	smallObject = 128 << 10
)

// depth returns how far down the waterfall a class is; 0 for those above it.
func depth(name string) int { return slices.Index(waterfall, name) + 1 }

// leadsTo reports whether there is a transition from one class to the other.
func leadsTo(from, to string) bool {
	return depth(to) > depth(from) && (from != class.OneZoneIA || to != class.GlacierIR)
}

// canMove reports whether a version can move to a class. One in INTELLIGENT_TIERING cannot
// become warmer than its tier is, and waits for the end of a restore.
func canMove(v *machine.Version, state tiering.State, to string) bool {
	if v.StorageClass == class.IntelligentTiering && (depth(to) < depth(state.Tier.Like()) || state.Due() != 0) {
		return false
	}
	return leadsTo(v.StorageClass, to)
}

// placement returns where the data of a class is.
func placement(name string) store.Class {
	c, _ := class.Of(name) // only known names come here
	return c.Placement
}

func infrequent(name string) bool { return name == class.StandardIA || name == class.OneZoneIA }
