package fsm

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// upgradedEnvs runs a test on an upgraded filesystem of each layout.
func upgradedEnvs(t *testing.T, test func(*testing.T, *env)) {
	for _, layout := range []string{whole, split, shattered} {
		t.Run(layout, func(t *testing.T) {
			e := newEnv(t)
			if *layoutFlag == whole {
				e.arrange(layout)
			}
			require.NoError(t, e.c.UpgradeRemovals(ctx))
			test(t, e)
			e.audit()
		})
	}
}

func (e *env) usedBelow(dir machine.Ino) machine.Usage {
	s, err := e.c.Space(ctx, dir)
	require.NoError(e.t, err)
	return s.Used
}

func (e *env) hardLink(n, dir machine.Ino, name string) {
	_, err := e.c.Link(ctx, &machine.Link{Caller: e.as(0), Ino: n, Dir: dir, Name: name})
	require.NoError(e.t, err)
}

// expireTrash frees all that is in the trash.
func (e *env) expireTrash() (inodes int) {
	e.wait(testKeep + time.Minute)
	for range 3 {
		inodes += e.reapLater(e.first)
	}
	return inodes
}

func TestRemovalFreesQuotaAtOnce(t *testing.T) {
	for _, keep := range []time.Duration{0, testKeep} {
		upgradedEnvs(t, func(t *testing.T, e *env) {
			e.setTrash(keep)
			e.session("keeps removed files from being freed")
			d := e.make(machine.Root, "d", machine.TypeDir, 0o777)
			require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 4, Inodes: 2}}))
			require.NoError(t, e.c.SetUserLimit(ctx, &machine.SetUserLimit{UID: 0, Limit: machine.Usage{Bytes: 4, Inodes: 3}}))
			for range 3 {
				require.NoError(t, e.write(e.first, e.make(d, "f", machine.TypeFile, 0o666), "text"))
				require.NoError(t, e.remove(d, "f", false))
				require.Equal(t, machine.Usage{Bytes: 0, Inodes: 1}, e.usedBelow(machine.Root))
				e.audit()
			}
		})
	}
}

func TestRemovedFileCountsWhileItGrows(t *testing.T) {
	upgradedEnvs(t, func(t *testing.T, e *env) {
		e.setTrash(testKeep)
		require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 6}}))
		f := e.file("f")
		require.NoError(t, e.write(e.first, f, "text"))
		_, err := e.c.Remove(ctx, &machine.Remove{Caller: e.as(0), Dir: machine.Root, Name: "f", Open: true})
		require.NoError(t, err)
		requireFails(t, e.write(e.first, f, "long text"), store.KindNoSpace, machine.ReasonSpace)
		require.NoError(t, e.write(e.first, f, "texts"))
		require.Equal(t, machine.Usage{Bytes: 5, Inodes: 1}, e.usedBelow(machine.Root))
		_, err = e.c.Announce(ctx, &machine.Announce{Session: e.first, Closed: []machine.Ino{f}})
		require.NoError(t, err)
		require.Zero(t, e.usedBelow(machine.Root))
		require.Equal(t, 1, e.expireTrash())
	})
}

// The file's usage moves to the directory of its other name.
func TestRemovalIgnoresLimits(t *testing.T) {
	upgradedEnvs(t, func(t *testing.T, e *env) {
		full := e.make(machine.Root, "full", machine.TypeDir, 0o777)
		f := e.file("f")
		require.NoError(t, e.write(e.first, f, "text"))
		e.hardLink(f, full, "f")
		require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: full, Limit: machine.Usage{Bytes: 1}}))
		require.NoError(t, e.remove(machine.Root, "f", false))
		require.Equal(t, machine.Usage{Bytes: 4, Inodes: 1}, e.usedBelow(full))
		requireFails(t, e.write(e.first, f, "more text"), store.KindNoSpace, machine.ReasonQuota)
	})
}

// A file that came back by one name outlives the trash entries of its others.
func TestRestoredLinkKeepsItsFile(t *testing.T) {
	for restored := range 2 {
		upgradedEnvs(t, func(t *testing.T, e *env) {
			e.setTrash(testKeep)
			d := e.make(machine.Root, "d", machine.TypeDir, 0o777)
			f := e.file("a")
			require.NoError(t, e.write(e.first, f, "text"))
			e.hardLink(f, d, "b")
			require.NoError(t, e.remove(machine.Root, "a", false))
			require.NoError(t, e.remove(d, "b", false))
			all := e.trash()
			require.Len(t, all, 2)
			x := &machine.RestoreName{TrashKey: all[restored].Key(), Last: all[1].Removed, ToDir: d, ToName: "back"}
			require.NoError(t, e.c.RestoreName(ctx, x))
			x.ToName = "twice"
			requireFails(t, e.c.RestoreName(ctx, x), store.KindNotFound, machine.ReasonName)
			require.Len(t, e.trash(), 1)
			e.audit()
			require.Zero(t, e.expireTrash())
			require.Empty(t, e.trash())
			require.Equal(t, "text", e.read(f))
		})
	}
}

func TestTrashThatIsTurnedOffIsFreed(t *testing.T) {
	upgradedEnvs(t, func(t *testing.T, e *env) {
		e.setTrash(testKeep)
		e.file("f")
		require.NoError(t, e.remove(machine.Root, "f", false))
		e.setTrash(0)
		require.Equal(t, 1, e.expireTrash())
	})
}
