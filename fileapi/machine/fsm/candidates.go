package fsm

import (
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func readListCandidates(x *machine.ListCandidates, v view) (machine.Wirer, error) {
	out, seen := &machine.Candidates{}, 0
	return out, v.eachIndexed(machine.ColCandidate, x.From.CandidateSuffix(), func(suffix, value []byte) (bool, error) {
		key := machine.BlobKey{Home: machine.InoOf(suffix), Blob: store.BlobID(suffix[8:])}
		seen++
		if seen > machine.StepPaths || len(out.List) == machine.MaxCandidates {
			out.Next = key
			return true, nil
		}
		var r candidateRec
		err := machine.DecodeRow(value, &r, "candidate row")
		if r.round < x.Before && r.percent <= x.Percent {
			out.List = append(out.List, key)
		}
		return false, err
	})
}

func applyDropCandidates(x *machine.DropCandidates, c *change) (machine.Wirer, error) {
	for _, key := range x.List {
		if err := c.dropCandidate(key, x.Before); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func readBlobUse(x *machine.AskBlobUse, v view) (machine.Wirer, error) {
	if m, ok := v.rd.(*moment); ok { // a replica: rows that it does not show yet count too
		v.rd = m.Reader
	}
	r, err := load[blobRec](v, machine.ColBlob, x.Home, x.Blob[:], "blob row")
	if err != nil || r == nil {
		return &machine.BlobUse{}, err
	}
	out := &machine.BlobUse{Ref: store.Ref{Blob: x.Blob, Len: r.len, CRC: r.crc}, Tier: machine.TierCount - 1}
	work := 0
	err = v.eachReferrer(x.BlobKey, x.From, func(p machine.Place) (bool, error) {
		if work >= machine.StepCompaction {
			out.Next = p
			return true, nil
		}
		versions, err := v.chunkVersions(p)
		if err != nil {
			return true, err
		}
		work++
		for _, k := range versions {
			work += k.work()
			addChunkUse(out, k)
		}
		return false, addFileUse(out, v, p.Ino)
	})
	out.Live = machine.Union(out.Live)
	return out, err
}

func addChunkUse(u *machine.BlobUse, k *chunkVersion) {
	for _, e := range k.extents {
		if e.src.ref == u.Ref {
			u.Live = append(u.Live, machine.Span{At: e.at, Len: e.len})
		}
	}
	if u.Ref.Len >= machine.SmallBlob {
		return
	}
	for _, s := range k.blobs {
		key := s.key(k.Ino)
		if s.ref.Len < machine.SmallBlob && s.ref != u.Ref && len(u.Neighbors) < machine.MaxCandidates && !slices.Contains(u.Neighbors, key) {
			u.Neighbors = append(u.Neighbors, key)
		}
	}
}

func addFileUse(u *machine.BlobUse, v view, n machine.Ino) error {
	if last := len(u.Inos) - 1; last >= 0 && u.Inos[last] == n {
		return nil
	}
	u.Inos = append(u.Inos, n)
	r, err := v.inode(n)
	switch {
	case err == nil:
		u.Tier = min(u.Tier, r.Tier)
	case store.ReasonOf(err) == machine.ReasonStale: // only snapshots have it, and they record no tier
		u.Tier, err = machine.TierStandard, nil
	}
	return err
}
