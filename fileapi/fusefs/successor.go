package fusefs

import (
	"context"
	"os"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/fileapi/vfs"
	"github.com/cairn-storage/cairn/store"
)

// State is what a process needs to go on with the mount of another one, beside the device and
// the engine.
type State struct {
	// Init is what the kernel has said first, as far as both sides have agreed on it: it says so once.
	Init  []byte
	Files []OpenFile
	// Waiting are requests of those who wait for a lock, as the kernel sent them. They get their
	// answer from whoever goes on.
	Waiting [][]byte
	// Directories are those that the kernel has, as far as the process has a record of them.
	Directories []Directory `json:",omitempty"`
}

// OpenFile is a file that a program has open.
type OpenFile struct {
	Place  uint64 // the kernel knows it by that
	Ino    machine.Ino
	Owners []owner // of locks that were taken through it

	writable, released bool // see Recover
}

// Pause stops answering when all is answered that was asked. From then on the kernel keeps what
// programs ask, and they wait. The files are those of the state, in its order. If ctx ends before,
// or it fails, the server goes on.
func (s *Server) Pause(ctx context.Context) (*State, []mount.File, error) {
	err := s.bridge.dirs.stop(ctx)
	if err == nil {
		err = s.kernel.pause(ctx)
	}
	if err != nil {
		s.bridge.dirs.start()
		return nil, nil, &store.Error{Op: "pause mount", Kind: store.KindTimeout, Resource: s.dir, Err: err, Hint: "a request is taking too long; see `cairn status`"}
	}
	s.releasing.Wait()
	st, files := &State{Init: s.kernel.init, Waiting: s.kernel.back}, []mount.File(nil)
	if s.bridge.dirs != nil {
		st.Directories = s.bridge.dirs.pass()
	}
	for at, h := range s.bridge.open.list {
		if h != nil && !h.closing.Load() {
			st.Files = append(st.Files, OpenFile{Place: uint64(at), Ino: h.ino, Owners: h.owners})
			files = append(files, h.File)
		}
	}
	return st, files, nil
}

// Resume answers again, or for the first time.
func (s *Server) Resume() {
	s.finishReleases()
	s.kernel.resume()
	s.bridge.dirs.start()
}

// Leave ends a server that has paused, and whose mount another process goes on with.
func (s *Server) Leave() {
	close(s.left)
	s.Wait()
}

// Device returns the kernel's end of the mount. As long as any process has it, programs wait for
// answers instead of failing.
func (s *Server) Device() *os.File { return s.kernel.device }

// Adopt returns a mount of which another process was the server, on the directory that [Find] says.
// It is paused, and to be resumed by one process only. The options must be those of the mount.
// A file that is nil fails with EIO.
func Adopt(dir string, fs vfs.Filesystem, o Options, st *State, files []mount.File, device *os.File) (*Server, error) {
	s, err := newServer(dir, fs, &o, device)
	if err != nil {
		return nil, cannot(dir, err, "")
	}
	if err := s.kernel.inherit(st); err != nil {
		s.Leave()
		return nil, cannot(dir, err, "this release cannot take over the mount: unmount it, and mount it again")
	}
	if s.bridge.dirs != nil {
		s.bridge.dirs.inherit(st.Directories)
	}
	for i, f := range st.Files {
		h := &handle{File: files[i], ino: f.Ino, owners: f.Owners, writable: f.writable}
		h.closing.Store(f.released)
		if h.File == nil {
			h.File = lostFile{f.writable}
		}
		s.bridge.open.place(f.Place, h)
		s.bridge.open.holders.inherit(h)
		s.bridge.pages.opened(f.Ino)
		if f.released {
			s.released = append(s.released, h)
		}
	}
	return s, nil
}
