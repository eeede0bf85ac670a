package mirror

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDrainedDisksAloneRevokeNothing(t *testing.T) {
	for name, end := range map[string]func(t *testing.T, h *host, drained []string){
		"while running": func(_ *testing.T, h *host, _ []string) { h.fs.Detach(os.ErrNotExist) },
		"at a start": func(t *testing.T, h *host, drained []string) {
			require.Error(t, InvalidateAmong(MarkDrained(h.disks, drained), 2))
			h.fs.End()
		},
		"by another mirror": func(t *testing.T, h *host, _ []string) {
			require.Error(t, h.fs.Attach(h.disks[2], h.disks, contents))
			h.fs.End()
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			h.disks = append(h.disks, Disk{Path: t.TempDir(), Drive: 4})
			staying := h.disks[:2]
			drained := []string{"third", "fourth"}
			h.disks[2].UUID = drained[0]
			h.disks[3].UUID = drained[1]
			h.fs.SetDrained(drained, drained)
			require.NoError(t, h.fs.Attach(staying[0], h.disks, contents))
			for _, d := range staying {
				require.NoError(t, os.Rename(d.Path, d.Path+".away"))
			}
			end(t, h, drained)
			for _, d := range staying {
				require.NoError(t, os.Rename(d.Path+".away", d.Path))
			}
			found, _ := Find(staying)
			require.Nil(t, found)
		})
	}
}
