package iam

import "github.com/cairn-storage/cairn/store"

// versionsPerEra is how far apart the policy versions of two generations begin.
const versionsPerEra = 1_000_000

func (s *Service) generation() store.Era {
	if s.Generation == nil {
		return 0
	}
	return s.Generation()
}

// SkipLostVersions must precede the numbering of a version of p, which was read from row. It counts as
// deleted the versions that an earlier generation may have issued and lost.
func (s *Service) SkipLostVersions(p *Policy, row store.Name) {
	// A recovery moves the row's gen before the node has heard of the generation.
	era := max(s.generation(), store.EraOf(row.Gen))
	if row.ID != 0 && store.EraOf(row.ID) < era {
		p.Deleted = max(p.Deleted, int(era)*versionsPerEra-len(p.Versions))
	}
}
