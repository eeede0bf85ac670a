package s3api

import (
	"context"
	"sync"
)

// Every transfer has one small buffer that no budget counts, so it never waits for another
// transfer. Larger buffers and more of them only make it faster, and it takes them if they are free.
const (
	ownUpload   = 256 << 10
	ownDownload = 64 << 10
)

// accountFactor is how many times the free memory of a budget one account may hold. An account
// alone gets three quarters, and a newcomer always finds some.
const accountFactor = 3

// holdings is what each account has borrowed from a budget.
type holdings struct {
	mu        sync.Mutex
	byAccount map[string]int64
}

// share is one transfer's use of a budget. Its methods may be called concurrently.
type share struct {
	budget  *budget
	account string
	held    int64 // guarded by the budget's holdings
}

// borrow takes the largest of most, most/2, most/4… that is above least and fair, without
// waiting. It returns 0 if there is none. A transfer may hold as much as stays free.
func (s *share) borrow(least, most int) int {
	b := s.budget
	b.holdings.mu.Lock()
	defer b.holdings.mu.Unlock()
	for n := most; n > least; n /= 2 {
		size := int64(n)
		free := b.size - b.used.Load() - size
		if s.held+size <= free && b.holdings.byAccount[s.account]+size <= accountFactor*free && b.sem.TryAcquire(size) {
			b.used.Add(size)
			s.addLocked(size)
			return n
		}
	}
	return 0
}

// need takes n bytes that the transfer cannot do without, and waits for them like [budget.take].
func (s *share) need(ctx context.Context, n int) error {
	if err := s.budget.take(ctx, n); err != nil {
		return err
	}
	s.budget.holdings.mu.Lock()
	defer s.budget.holdings.mu.Unlock()
	s.addLocked(int64(n))
	return nil
}

// give returns bytes of borrow or need.
func (s *share) give(n int) {
	if n == 0 {
		return
	}
	s.budget.give(n)
	s.budget.holdings.mu.Lock()
	defer s.budget.holdings.mu.Unlock()
	s.addLocked(-int64(n))
}

func (s *share) addLocked(n int64) {
	accounts := s.budget.holdings.byAccount
	s.held += n
	accounts[s.account] += n
	if accounts[s.account] == 0 {
		delete(accounts, s.account)
	}
}
