package volume

import (
	"context"
	"iter"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/nbd/nbdtest"
)

// export makes a volume what the suite of exports wants.
type export struct {
	*Volume
}

func (e export) Info() nbd.Info { return nbd.Info{Size: e.Size()} }
func (e export) Detach()        {}
func (e export) Extents(ctx context.Context, _ nbd.MetaContext, off, n int64) iter.Seq2[nbd.Extent, error] {
	return e.Volume.Extents(ctx, nil, off, n)
}

func TestConformance(t *testing.T) {
	nbdtest.Run(t, func(t nbdtest.TB) nbd.Export {
		e := newEnv(t)
		v := e.open(e.create(1))
		t.Cleanup(func() { require.NoError(t, v.Close(ctx)) })
		return export{v}
	})
}
