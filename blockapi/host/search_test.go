package host

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// While one process takes a volume over, the clients of another wait hardly longer.
func TestSearchEndsSoonAfterAnotherProcessHasOpened(t *testing.T) {
	for range 10 { // delays are random
		inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
			p[0].kill()
			dead, opened := p[0].Self(), make(chan time.Time)
			w.net.BeforeCall = func(_ context.Context, _, to string) error {
				if to == dead {
					return &store.Error{Op: "call", Kind: store.KindUnavailable, Reason: store.ReasonRefused}
				}
				return nil
			}
			for _, x := range p[1:] {
				go func() {
					if d, err := x.Open(t.Context(), id); err == nil {
						d.Close()
					} else {
						t.Error(err)
					}
					opened <- time.Now()
				}()
			}
			first, second := <-opened, <-opened
			require.Less(t, second.Sub(first), 200*time.Millisecond)
		})
	}
}
