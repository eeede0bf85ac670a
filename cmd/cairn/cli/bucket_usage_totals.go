package cli

import (
	"cmp"
	"slices"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/class"
)

// classTotals sums usage over pages and buckets. It has one entry per storage
// class, ordered from the warmest class to the coldest.
type classTotals []client.ClassUsage

func (t *classTotals) add(classes []client.ClassUsage) {
	for _, c := range classes {
		i := slices.IndexFunc(*t, func(sum client.ClassUsage) bool { return sum.Class == c.Class })
		if i < 0 {
			i, *t = len(*t), append(*t, client.ClassUsage{Class: c.Class, Codes: []client.CodeUsage{}})
		}
		addUsage(&(*t)[i], c)
	}
	rank := func(u client.ClassUsage) int {
		return slices.IndexFunc(class.All(), func(c class.Class) bool { return c.Name == u.Class })
	}
	slices.SortStableFunc(*t, func(a, b client.ClassUsage) int { return rank(a) - rank(b) })
}

// addUsage adds c to sum, and keeps sum's erasure codes ordered by size.
func addUsage(sum *client.ClassUsage, c client.ClassUsage) {
	sum.Current = addCounts(sum.Current, c.Current)
	sum.Noncurrent = addCounts(sum.Noncurrent, c.Noncurrent)
	sum.Uploads = addCounts(sum.Uploads, c.Uploads)
	sum.BelowMinimumAge = addCounts(sum.BelowMinimumAge, c.BelowMinimumAge)
	sum.AccountedBytes += c.AccountedBytes
	sum.EarlyDeleteByteDays += c.EarlyDeleteByteDays
	sum.InlineBytes += c.InlineBytes
	for _, code := range c.Codes {
		i := slices.IndexFunc(sum.Codes, func(k client.CodeUsage) bool { return k.Placement == code.Placement && k.Label == code.Label })
		if i < 0 {
			sum.Codes = append(sum.Codes, code)
			continue
		}
		sum.Codes[i].Bytes += code.Bytes
		sum.Codes[i].DiskBytes += code.DiskBytes
	}
	slices.SortStableFunc(sum.Codes, func(a, b client.CodeUsage) int { return cmp.Compare(b.Bytes, a.Bytes) })
}

func addCounts(a, b client.ObjectCount) client.ObjectCount {
	return client.ObjectCount{Objects: a.Objects + b.Objects, Bytes: a.Bytes + b.Bytes}
}

// totalOf counts all versions and incomplete uploads of a class.
func totalOf(c client.ClassUsage) client.ObjectCount {
	return addCounts(addCounts(c.Current, c.Noncurrent), c.Uploads)
}

// diskBytes returns the size of all shards of a class.
func diskBytes(c client.ClassUsage) (n int64) {
	for _, code := range c.Codes {
		n += code.DiskBytes
	}
	return n
}

// overheadOf returns the bytes on disk per byte that is not stored inline, or 0
// if there are no such bytes. Compression can bring it below 1.
func overheadOf(c client.ClassUsage) float64 {
	if inBlobs := totalOf(c).Bytes - c.InlineBytes; inBlobs > 0 {
		return float64(diskBytes(c)) / float64(inBlobs)
	}
	return 0
}
