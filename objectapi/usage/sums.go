package usage

import (
	"cmp"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/class"
)

// Usage is the classes in which a bucket, or several, hold something, the warmest first.
type Usage []*Class

// Class is what is held in one storage class. Sizes are in bytes.
type Class struct {
	Name       string `json:"class"`
	Current    Count  `json:"current"`
	Noncurrent Count  `json:"noncurrent"`
	Uploads    Count  `json:"uploads"` // that are not finished

	// Accounted is the bytes of all three, each version as large as its class takes it for.
	Accounted int64 `json:"accounted_bytes"`
	// Young are the versions that have not been in the class for its least number of days,
	// as accounted. Owed is what they are still accounted for even if they are deleted now.
	Young Count   `json:"young"`
	Owed  float64 `json:"owed_byte_days"`

	Inline int64  `json:"inline_bytes"` // kept with the metadata, not in a code
	Kept   []Kept `json:"kept"`         // the most first
}

// Count is objects and their bytes.
type Count struct {
	Objects int64 `json:"objects"`
	Bytes   int64 `json:"bytes"`
}

// Code is a way in which the cluster keeps blobs.
type Code struct {
	Placement string `json:"placement"` // the engine's class
	Label     string `json:"label"`     // the code and what it survives
}

// Kept is the part of a class that is in one code.
type Kept struct {
	Code
	Bytes   int64 `json:"bytes"`      // as compressed and sealed
	OnDisks int64 `json:"disk_bytes"` // all shards, with their padding
}

// Class returns the class of that name, which is added if it is not there.
func (u *Usage) Class(name string) *Class {
	name = cmp.Or(name, class.Standard)
	for _, c := range *u {
		if c.Name == name {
			return c
		}
	}
	c := &Class{Name: name, Kept: []Kept{}}
	*u = append(*u, c)
	slices.SortFunc(*u, func(a, b *Class) int { return rank(a.Name) - rank(b.Name) })
	return c
}

// Add adds what another part of a bucket, or another bucket, holds.
func (u *Usage) Add(other Usage) {
	for _, o := range other {
		c := u.Class(o.Name)
		c.Current.add(o.Current)
		c.Noncurrent.add(o.Noncurrent)
		c.Uploads.add(o.Uploads)
		c.Young.add(o.Young)
		c.Accounted, c.Owed, c.Inline = c.Accounted+o.Accounted, c.Owed+o.Owed, c.Inline+o.Inline
		for _, k := range o.Kept {
			c.keep(k)
		}
	}
}

func (c *Count) add(o Count) { c.Objects, c.Bytes = c.Objects+o.Objects, c.Bytes+o.Bytes }

func (c *Class) keep(k Kept) {
	i := slices.IndexFunc(c.Kept, func(has Kept) bool { return has.Code == k.Code })
	if i < 0 {
		i, c.Kept = len(c.Kept), append(c.Kept, Kept{Code: k.Code})
	}
	c.Kept[i].Bytes += k.Bytes
	c.Kept[i].OnDisks += k.OnDisks
	slices.SortStableFunc(c.Kept, func(a, b Kept) int { return cmp.Compare(b.Bytes, a.Bytes) })
}

// Total counts versions and uploads together.
func (c *Class) Total() Count {
	all := c.Current
	all.add(c.Noncurrent)
	all.add(c.Uploads)
	return all
}

// OnDisks returns the bytes of all shards.
func (c *Class) OnDisks() (n int64) {
	for _, k := range c.Kept {
		n += k.OnDisks
	}
	return n
}

// Overhead returns the bytes on the disks for each byte that is not inline; 0 without such.
// Compression may bring it below 1.
func (c *Class) Overhead() float64 {
	if inBlobs := c.Total().Bytes - c.Inline; inBlobs > 0 {
		return float64(c.OnDisks()) / float64(inBlobs)
	}
	return 0
}
