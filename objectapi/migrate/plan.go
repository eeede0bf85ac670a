package migrate

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// pair is a version of the source and its copy in the cluster. Either may be nil.
type pair struct {
	from, to *version
	id       machine.VersionID // for a copy that is still to be made
	replaces *version          // the earlier null version that such a copy takes the place of
	alone    bool              // neither side has any other version of the key
}

// goesBack reports whether the copy would replace a newer one.
func (p pair) goesBack() bool {
	return p.replaces != nil && p.from.Modified.UnixMilli() < p.replaces.Modified.UnixMilli()
}

// plan is what differs between the two sides in one key.
type plan struct {
	copy    []pair // newest first, so that the right version is current early
	present []pair // only their tags and locks may differ
	stale   []pair // imported versions that the source has replaced or does not list
	kept    []pair // a client has written or changed the cluster's version
}

// compare plans one key. Both lists are newest first.
func compare(source, cluster []version) (p plan) {
	imported := map[string][]*version{}
	native := map[int64][]*version{}
	var nativeNull *version
	for i := range cluster {
		switch v := &cluster[i]; {
		case v.Imported != nil:
			imported[v.Imported.Source] = append(imported[v.Imported.Source], v)
		case v.ID == nullID:
			nativeNull = v
		default:
			native[v.Modified.UnixMilli()] = append(native[v.Modified.UnixMilli()], v)
		}
	}
	var last machine.VersionID
	seen := map[string]bool{}
	for i := len(source) - 1; i >= 0; i-- {
		v := &source[i]
		if seen[v.ID] { // a listing under load may repeat a version
			continue
		}
		seen[v.ID] = true
		var same, replaced *version
		for _, c := range imported[v.ID] {
			if v.sameAs(c) && same == nil {
				same = c
			} else if v.ID == nullID { // a new null version replaces the old one by itself
				replaced = c
			} else {
				p.stale = append(p.stale, pair{from: v, to: c})
			}
		}
		delete(imported, v.ID)
		changed := native[v.Modified.UnixMilli()]
		switch j := slices.IndexFunc(changed, v.sameAs); {
		case same != nil:
			p.present = append(p.present, pair{from: v, to: same})
			if id, _ := machine.ParseVersionID(same.Imported.Position); id.Compare(last) > 0 {
				last = id
			}
		case v.ID == nullID && nativeNull != nil:
			p.kept = append(p.kept, pair{from: v, to: nativeNull})
		case v.ID != nullID && j >= 0:
			last = idAfter(last, v)
			p.kept = append(p.kept, pair{from: v, to: changed[j]})
		default:
			last = idAfter(last, v)
			alone := len(source) == 1 && (len(cluster) == 0 || len(cluster) == 1 && replaced != nil)
			p.copy = append(p.copy, pair{from: v, id: last, replaces: replaced, alone: alone})
		}
	}
	slices.Reverse(p.copy)
	for _, gone := range imported {
		for _, c := range gone {
			p.stale = append(p.stale, pair{to: c})
		}
	}
	return p
}

// yieldToClient keeps a key's current version current if a client wrote it. It takes the copies that
// would hide it out of the plan, and reports a conflict that p.kept does not have.
func (p *plan) yieldToClient(source, cluster []version) (conflict bool) {
	if len(source) == 0 || len(cluster) == 0 || cluster[0].Imported != nil {
		return false
	}
	current := &cluster[0]
	kept := slices.IndexFunc(p.kept, func(x pair) bool { return x.to == current })
	if kept >= 0 && p.kept[kept].from.sameAs(current) || current.marker() && source[0].marker() {
		return false
	}
	p.copy = slices.DeleteFunc(p.copy, func(x pair) bool { return !x.from.Modified.Before(current.Modified) })
	return kept < 0
}

// idAfter returns the id of a version that follows last: u64 time | u16 rank | u16 hash. The rank
// orders versions of the same time. It also keeps the source's order where times do not, as for a
// multipart object at AWS, which has the time at which its upload began.
func idAfter(last machine.VersionID, v *version) (id machine.VersionID) {
	at := uint64(max(v.Modified.UnixMilli(), 0))
	rank := uint16(1)
	if before := binary.BigEndian.Uint64(last[:]); before >= at {
		at, rank = before, binary.BigEndian.Uint16(last[8:])+1
		if rank == 0 {
			at++
		}
	}
	binary.BigEndian.PutUint64(id[:], at)
	binary.BigEndian.PutUint16(id[8:], rank)
	binary.BigEndian.PutUint16(id[10:], uint16(crc32.ChecksumIEEE([]byte(v.ID+v.ETag))))
	return id
}

// describe returns what the cluster is told about the pair's version.
func (p pair) describe() machine.Import {
	if p.to != nil {
		id, _ := machine.ParseVersionID(p.to.Imported.Position)
		return machine.Import{Source: p.to.Imported.Source, Version: id}
	}
	return machine.Import{
		Source: p.from.ID, Version: p.id, Null: p.from.ID == nullID, Modified: store.Time(max(p.from.Modified.UnixMilli(), 0)), ETag: p.from.ETag,
	}
}
