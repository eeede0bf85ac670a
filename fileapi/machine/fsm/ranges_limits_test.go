package fsm

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func TestLimitsAreExactAcrossRanges(t *testing.T) {
	for name, limit := range map[string]func(*ranged) error{
		"filesystem": func(e *ranged) error {
			return e.c.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 20}})
		},
		"directory": func(e *ranged) error {
			return e.c.SetLimit(ctx, &machine.SetLimit{Dir: e.a, Limit: machine.Usage{Bytes: 20}})
		},
		"user": func(e *ranged) error {
			return e.c.SetUserLimit(ctx, &machine.SetUserLimit{UID: 0, Limit: machine.Usage{Bytes: 20}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			inRanges(t, func(t *testing.T, e *ranged) {
				x, y := e.make(e.deep(e.a, "x"), "file", machine.TypeFile, 0o666), e.make(e.deep(e.a, "y"), "file", machine.TypeFile, 0o666)
				require.NoError(t, errors.Join(e.put(x, 0, "1234"), e.put(y, 0, "123")))
				require.Equal(t, machine.Usage{Bytes: 7, Inodes: 4}, e.used(e.a))
				require.NoError(t, limit(e))
				require.NoError(t, e.put(x, 4, "56"), "and its range gets a credit")
				require.Equal(t, store.KindNoSpace, store.KindOf(e.put(y, 3, "twelve bytes")))
				require.NoError(t, e.put(y, 3, "eleven more"))
				require.Equal(t, store.KindNoSpace, store.KindOf(e.put(x, 6, "7")))
				users, err := e.c.Users(ctx, 0, 10)
				require.NoError(t, err)
				require.Equal(t, machine.Usage{Bytes: 20, Inodes: 7}, users.List[0].Used)
			})
		})
	}
}

func TestWritesUnderALimitUseACredit(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		work := e.deep(e.a, "work")
		require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 1 << 30, Inodes: 1000}}))
		require.NoError(t, e.c.SetUserLimit(ctx, &machine.SetUserLimit{UID: 0, Limit: machine.Usage{Bytes: 1 << 20}}))
		for i := range 100 {
			require.NoError(t, e.put(e.make(work, fmt.Sprint(i), machine.TypeFile, 0o666), 0, "1234"))
			if i == 0 {
				e.host.steps = 0
			}
		}
		require.Zero(t, e.host.steps)
		require.Equal(t, machine.Usage{Bytes: 400, Inodes: 103}, e.used(machine.Root))
	})
}

// A split filesystem accepts and rejects what a whole one does, and has the same totals.
func TestLimitsModel(t *testing.T) {
	setRapid(t, "30", "80")
	rapid.Check(t, func(t *rapid.T) {
		both := [2]*env{newEnv(t), newEnv(t)}
		both[0].arrange(regions)
		both[1].arrange(split)
		dirs, names := []machine.Ino{machine.Root}, []string{"a", "b", "c"}
		agree := func(f func(e *env) error) bool {
			want, got := f(both[0]), f(both[1])
			require.Equal(t, store.KindOf(want), store.KindOf(got), "%v, %v", want, got)
			require.Equal(t, want == nil, got == nil, "%v, %v", want, got)
			return want == nil
		}
		place := func(t *rapid.T) (machine.Ino, string) {
			return rapid.SampledFrom(dirs).Draw(t, "dir"), rapid.SampledFrom(names).Draw(t, "name")
		}
		limit := func(t *rapid.T) machine.Usage {
			return machine.Usage{Bytes: rapid.SampledFrom([]uint64{0, 20, 60}).Draw(t, "bytes"), Inodes: rapid.SampledFrom([]uint64{0, 0, 8}).Draw(t, "inodes")}
		}
		write := func(t *rapid.T) {
			dir, name := place(t)
			size, by := rapid.Uint64Range(0, 12).Draw(t, "size"), rapid.Uint32Range(0, 1).Draw(t, "user")
			agree(func(e *env) error {
				m, err := e.c.Make(ctx, &machine.Make{Caller: e.as(by), Dir: dir, Name: name + ".txt", Type: machine.TypeFile, Mode: 0o666})
				if err == nil && size <= m.Size {
					_, err = e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: m.Ino, Set: machine.SetSize, Size: size})
				} else if err == nil {
					_, err = e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: m.Ino, Slices: []machine.Slice{{Data: make([]byte, size)}}})
				}
				return err
			})
		}
		t.Repeat(map[string]func(*rapid.T){
			"write": write, "write more": write, "write again": write,
			"mkdir": func(t *rapid.T) {
				dir, name := place(t)
				var m *machine.Made
				if agree(func(e *env) (err error) {
					m, err = e.c.Make(ctx, &machine.Make{Caller: e.as(0), Dir: dir, Name: name, Type: machine.TypeDir, Mode: 0o777})
					return err
				}) {
					dirs = append(dirs, m.Ino)
				}
			},
			"rename": func(t *rapid.T) {
				dir, name := place(t)
				to, suffix := rapid.SampledFrom(dirs).Draw(t, "to"), rapid.SampledFrom([]string{"", ".txt"}).Draw(t, "suffix")
				agree(func(e *env) error {
					_, err := e.c.Rename(ctx, &machine.Rename{Caller: e.as(0), Dir: dir, Name: name + suffix, ToDir: to, ToName: name + suffix, NoReplace: true})
					return err
				})
			},
			"limit": func(t *rapid.T) {
				x := &machine.SetLimit{Dir: rapid.SampledFrom(dirs).Draw(t, "dir"), Limit: limit(t)}
				if user := rapid.IntRange(0, 3).Draw(t, "user"); user < 2 {
					agree(func(e *env) error {
						return e.c.SetUserLimit(ctx, &machine.SetUserLimit{UID: uint32(user), Limit: x.Limit})
					})
				} else {
					agree(func(e *env) error { return e.c.SetLimit(ctx, x) })
				}
			},
			"": func(t *rapid.T) {
				dir := rapid.SampledFrom(dirs).Draw(t, "dir")
				var seen [2][]any
				for i, e := range both {
					space, err := e.c.Space(ctx, dir)
					users, uerr := e.c.Users(ctx, 0, 10)
					seen[i] = []any{space, err, users, uerr}
				}
				require.Equal(t, seen[0], seen[1])
			},
		})
		both[1].audit()
	})
}

// A rename changes no total above both directories, so it works in a filesystem that is over its limit, and earns no credit.
func TestRenameOverTheLimit(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		stays := e.make(e.a, "stays", machine.TypeFile, 0o666)
		require.NoError(t, e.put(stays, 0, "1234"))
		require.NoError(t, e.put(e.make(e.a, "file", machine.TypeFile, 0o666), 0, strings.Repeat("x", 30)))
		require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 20}}))
		for range 2 {
			require.NoError(t, e.move(e.a, "file", e.b))
			requireFails(t, e.put(stays, 4, "5"), store.KindNoSpace, machine.ReasonSpace)
			require.NoError(t, e.move(e.b, "file", e.a))
		}
		require.Equal(t, machine.Usage{Bytes: 34, Inodes: 4}, e.used(machine.Root))
	})
}

func TestDirectoryThatMovesUnderALimit(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: e.b, Limit: machine.Usage{Bytes: 5}}))
		n := e.make(e.deep(e.a, "x"), "file", machine.TypeFile, 0o666)
		require.NoError(t, e.put(n, 0, "1234"))
		require.NoError(t, e.move(machine.Root, "a", e.b))
		requireFails(t, e.put(n, 4, "56"), store.KindNoSpace, machine.ReasonQuota)
	})
}

func TestPendingUsageIsBounded(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		const users = 3 * maxDeltas
		for uid := range uint32(users) {
			_, err := e.c.Make(ctx, &machine.Make{Caller: e.as(1 + uid), Dir: e.a, Name: fmt.Sprint(uid), Type: machine.TypeFile})
			require.NoError(t, err)
		}
		var all []machine.User
		for from, more := uint32(1), true; more; from = all[len(all)-1].UID + 1 {
			l, err := e.c.Users(ctx, from, 50)
			require.NoError(t, err)
			all, more = append(all, l.List...), len(l.List) == 50
		}
		require.Len(t, all, users)
		for _, u := range all {
			require.Equal(t, machine.Usage{Inodes: 1}, u.Used)
		}
	})
}
