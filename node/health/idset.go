package health

// idSet is a set of disks or placement groups. A status makes millions of lookups in such sets, and
// an array is several times faster than a map. The zero value is empty.
type idSet[T ~uint32] struct {
	small []bool
	large map[T]bool
}

// smallIDs bounds the array of an [idSet].
const smallIDs = 1 << 20

func (s *idSet[T]) add(id T) {
	if id >= smallIDs {
		if s.large == nil {
			s.large = map[T]bool{}
		}
		s.large[id] = true
		return
	}
	for len(s.small) <= int(id) {
		s.small = append(s.small, false)
	}
	s.small[id] = true
}

func (s *idSet[T]) has(id T) bool {
	if id < T(len(s.small)) {
		return s.small[id]
	}
	return s.large[id]
}
