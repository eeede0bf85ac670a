package raftgroup

// ReleaseValues ends the validity of all values that Get has returned, and frees their memory.
func (s *Snapshot) ReleaseValues() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, done := range s.done {
		_ = done() // as in Close
	}
	s.done = s.done[:0]
}
