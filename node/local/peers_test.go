package local

import (
	"testing"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/storetest"
)

func TestPeers(t *testing.T) {
	storetest.RunPeers(t, 1, func(testing.TB, int) store.Peers { return newAlone() })
}
