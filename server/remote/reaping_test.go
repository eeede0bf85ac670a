package remote

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// slowRows answer each command with its number, after a second.
type slowRows struct {
	store.Rows
	commands byte
}

func (r *slowRows) Do(context.Context, store.NS, []byte, []byte, ...store.Placed) ([]byte, error) {
	r.commands++
	time.Sleep(time.Second)
	return []byte{r.commands}, nil
}

func TestMountsShareAReapThatBeginsAfterThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rows := &slowRows{}
		r := reaping{rows: rows, by: map[store.NS]*sharedReap{}}
		var mounts sync.WaitGroup
		for i := range 100 {
			mounts.Go(func() {
				reply, err := r.do(t.Context(), 1, nil)
				assert.NoError(t, err)
				assert.Equal(t, []byte{1 + byte(min(i, 1))}, reply)
			})
			synctest.Wait()
		}
		mounts.Wait()
		require.Empty(t, r.by)
	})
}
