package host

import (
	"context"
	"sync"
)

// HandOver flushes the volumes that this process owns and gives them up, so that clients
// elsewhere go on at once. It returns when that is done or ctx ends. The host still works:
// a request made here afterwards may open a volume again.
func (h *Host) HandOver(ctx context.Context) {
	var wg sync.WaitGroup
	for _, p := range h.all() {
		s, result := p.site.Load(), make(chan error, 1)
		if s == nil || s.own == nil || !p.beginGiveUp(s, false, stopTime, result) {
			continue
		}
		wg.Go(func() {
			select {
			case err := <-result:
				if err != nil {
					h.log.Info("a volume was not flushed; its next owner replays the journal", "volume", p.id, "err", err)
				}
			case <-ctx.Done():
			}
		})
	}
	wg.Wait()
}
