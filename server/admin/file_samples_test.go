package admin

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

func TestScrapesAskIdleFilesystemsInTurn(t *testing.T) {
	const turns = 3
	var all []*catalog.Filesystem
	for i := range uint64(turns*idlePerScrape + 1) {
		all = append(all, &catalog.Filesystem{NS: store.MakeNS(store.KindFile, i+1)})
	}
	mounted := all[7]
	var cache fileSamples
	scrape := func(data uint64) (samples map[string]*fileSample, asked int) {
		var reads atomic.Int32
		samples = cache.refresh(all, func(f *catalog.Filesystem) *fileSample {
			reads.Add(1)
			s := &fileSample{load: &catalog.Load{Data: data}}
			if f == mounted {
				s.load.Mounts = 1
			}
			return s
		})
		return samples, int(reads.Load())
	}
	samples, asked := scrape(0)
	require.Equal(t, len(all), asked)
	for turn := range uint64(turns) {
		samples, asked = scrape(turn + 1)
		require.Equal(t, idlePerScrape+1, asked)
		require.Len(t, samples, len(all))
		require.Equal(t, turn+1, samples[mounted.ID()].load.Data)
	}
	for _, s := range samples {
		require.Positive(t, s.load.Data)
	}
	require.Empty(t, cache.refresh(all[:10], func(*catalog.Filesystem) *fileSample { return nil }), "deleted and silent ones are left out")
}
