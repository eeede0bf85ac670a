package mount

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Other hosts see a file's content under its new name, although it has not been closed.
func TestNewNamesLeadToWhatWasWritten(t *testing.T) {
	const root = machine.Root
	rename := func(fs *FS, x machine.Rename) error {
		_, err := fs.Rename(ctx, &x)
		return err
	}
	// Each publishes the file "tmp" of the directory "dir", and returns the directory that has it.
	ways := map[string]func(fs *FS, dir, file machine.Ino) (machine.Ino, string, error){
		"rename": func(fs *FS, dir, _ machine.Ino) (machine.Ino, string, error) {
			return dir, "final", rename(fs, machine.Rename{Dir: dir, Name: "tmp", ToDir: dir, ToName: "final"})
		},
		"exchange": func(fs *FS, dir, _ machine.Ino) (machine.Ino, string, error) {
			return dir, "final", rename(fs, machine.Rename{Dir: dir, Name: "final", ToDir: dir, ToName: "tmp", Exchange: true})
		},
		"link": func(fs *FS, dir, file machine.Ino) (machine.Ino, string, error) {
			_, err := fs.Link(ctx, &machine.Link{Ino: file, Dir: dir, Name: "link"})
			return dir, "link", err
		},
		"directory": func(fs *FS, dir, _ machine.Ino) (machine.Ino, string, error) {
			return dir, "tmp", rename(fs, machine.Rename{Dir: root, Name: "dir", ToDir: root, ToName: "done"})
		},
	}
	for mode, behind := range map[string]bool{"default": false, "write-behind": true} {
		for way, publish := range ways {
			t.Run(mode+"/"+way, func(t *testing.T) {
				bubble(t, func(t *testing.T, e *env) {
					there := e.mount()
					e.behind = behind
					here := e.mount()
					dir, err := here.Make(ctx, &machine.Make{Dir: root, Name: "dir", Type: machine.TypeDir, Mode: 0o777})
					require.NoError(t, err)
					for _, name := range []string{"a", "b", "c", "d", "final"} { // enough for a delegation
						_, f := e.createIn(here, dir.Ino, name)
						e.done(f)
					}
					_, f := e.createIn(here, dir.Ino, "tmp")
					e.write(f, 0, []byte("content"))
					in, name, err := publish(here, dir.Ino, f.(*handle).n.no)
					require.NoError(t, err)
					require.Equal(t, "content", e.files(there, in)[name])
					e.done(f)
				})
			})
		}
	}
}

func TestAFileThatLostWritesReplacesNothing(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		fs := e.mount(rejecting("bad"))
		old, f := e.create(fs, "final", 0), e.create(fs, "tmp", 0)
		e.write(old, 0, []byte("good"))
		e.done(old)
		e.write(f, 0, []byte("bad"))
		_, err := fs.Rename(ctx, &machine.Rename{Dir: machine.Root, Name: "tmp", ToDir: machine.Root, ToName: "final"})
		requireFails(t, err, store.KindNoSpace, machine.ReasonQuota)
		require.Equal(t, "good", string(e.content(fs, "final")))
		requireFails(t, f.Sync(ctx), store.KindNoSpace, machine.ReasonQuota)
		e.done(f)
	})
}

func TestADirectoryIsNotRenamedIfAFileInItLostWrites(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		fs := e.mount(rejecting("bad"))
		mkdir := func(in machine.Ino, name string) machine.Ino {
			m, err := fs.Make(ctx, &machine.Make{Dir: in, Name: name, Type: machine.TypeDir, Mode: 0o777})
			require.NoError(t, err)
			return m.Ino
		}
		rename := func(from, to string, exchange bool) error {
			_, err := fs.Rename(ctx, &machine.Rename{Dir: machine.Root, Name: from, ToDir: machine.Root, ToName: to, Exchange: exchange})
			return err
		}
		mkdir(machine.Root, "other")
		_, f := e.createIn(fs, mkdir(mkdir(machine.Root, "tmp"), "sub"), "f")
		e.write(f, 0, []byte("bad"))
		requireFails(t, rename("tmp", "done", false), store.KindNoSpace, machine.ReasonQuota)
		requireFails(t, rename("other", "tmp", true), store.KindNoSpace, machine.ReasonQuota)
		require.NoError(t, rename("other", "unrelated", false))
		requireFails(t, f.Sync(ctx), store.KindNoSpace, machine.ReasonQuota)
		require.NoError(t, rename("tmp", "done", false), "the writer knows")
		e.done(f)
	})
}

// The error of a synchronous write of mapped pages goes to the kernel, not to the program.
func TestRejectedPagesFailARename(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		fs := e.mount(rejecting("bad"))
		_, f, err := fs.Create(ctx, &machine.Make{Dir: machine.Root, Name: "tmp", Type: machine.TypeFile, Mode: 0o600}, syscall.O_RDWR|syscall.O_SYNC)
		require.NoError(t, err)
		require.NoError(t, f.Sync(ctx))
		err = fs.BeforeRename(ctx, &machine.Rename{Dir: machine.Root, Name: "tmp", ToDir: machine.Root, ToName: "final"}, func(machine.Ino) {
			_, err := f.Write(ctx, []byte("bad"), 0)
			require.Error(t, err)
		})
		requireFails(t, err, store.KindNoSpace, machine.ReasonQuota)
		e.done(f)
	})
}
