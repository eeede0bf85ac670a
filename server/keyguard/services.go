package keyguard

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/account/kms/rootkey"
)

const (
	// proofText is what a proof wraps, and what it is bound to.
	proofText = "cairn root key proof v1"
	// testLife is how long the result of a test is reported before the key is tested again.
	testLife = 10 * time.Second
	// testWait is how long a report waits for a test. It must leave most of health.AskTime.
	testWait = 500 * time.Millisecond
)

// testResult says whether a key in a service works.
type testResult struct {
	proof   []byte
	failure string
}

// serviceTests tests the keys that are in services, but only while somebody asks for reports.
type serviceTests struct {
	keys   rootkey.Ring
	usage  *usageCache
	ctx    context.Context
	cancel context.CancelFunc

	mu      sync.Mutex
	latest  map[string]testResult // replaced, never changed
	at      time.Time
	running chan struct{} // closed when the test ends; nil: none runs
}

func newServiceTests(keys rootkey.Ring, usage *usageCache) *serviceTests {
	s := &serviceTests{usage: usage}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	for _, k := range keys {
		if rootkey.InService(k) {
			s.keys = append(s.keys, k)
		}
	}
	return s
}

// results returns the latest results by the names of the keys.
func (s *serviceTests) results() map[string]testResult {
	if done := s.refresh(); done != nil {
		select {
		case <-done:
		case <-time.After(testWait):
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.latest
}

// refresh starts a test if one is due, and returns the channel of the one that runs.
func (s *serviceTests) refresh() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running == nil && len(s.keys) > 0 && s.ctx.Err() == nil && time.Since(s.at) > testLife {
		s.running = make(chan struct{})
		go s.run()
	}
	return s.running
}

func (s *serviceTests) run() {
	results := map[string]testResult{}
	for _, k := range s.keys {
		results[k.Name()] = s.test(k)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.running)
	s.latest = results
	s.at = time.Now()
	s.running = nil
}

// test wraps the proof, and unwraps one of the stored keys.
func (s *serviceTests) test(k rootkey.Key) testResult {
	proof, err := k.Wrap(s.ctx, []byte(proofText), []byte(proofText))
	if err != nil {
		return testResult{failure: err.Error()}
	}
	if u := s.usage.get()[k.Name()]; u.count > 0 {
		if _, err := k.Unwrap(s.ctx, u.sample.Sealed, u.sample.Bound); err != nil {
			return testResult{proof, err.Error()}
		}
	}
	return testResult{proof: proof}
}

func (s *serviceTests) close() {
	s.cancel()
	if done := s.refresh(); done != nil {
		<-done
	}
}
