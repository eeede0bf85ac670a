package mapd

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/blockapi/blockdev"
	"github.com/cairn-storage/cairn/blockapi/nbd"
)

// mapStateDir has two files for each mapped volume: NAME.lock, which its supervisor holds, and
// NAME.json, which its worker writes. Whether a device exists, only the kernel says.
const mapStateDir = "/run/cairn-volumes"

// The states of a mapping.
const (
	mapConnected    = "connected"
	mapReconnecting = "reconnecting"
	mapStopped      = "stopped"
)

// Mapping is a mapped volume, as --json prints it.
type Mapping struct {
	Name      string `json:"name"`
	Path      string `json:"path"`
	Device    string `json:"device"`
	Driver    string `json:"driver"`
	SizeBytes int64  `json:"size_bytes"`
	ReadOnly  bool   `json:"read_only"`
	State     string `json:"state"`
	PID       int    `json:"pid,omitempty"` // of the supervisor
	// OtherHosts were connected to the volume when it was mapped. Only `cairn volume map` reports them.
	OtherHosts []string `json:"other_hosts,omitempty"`
	Record
}

// Record is what the worker records.
type Record struct {
	Identity string   `json:"identity"`
	Host     string   `json:"host,omitempty"`
	Node     string   `json:"node,omitempty"` // the NBD address in use
	Nodes    []string `json:"nodes"`
	TLS      bool     `json:"tls,omitempty"`
	// Endpoints issue client certificates. They are known only from the admin API.
	Endpoints []string `json:"endpoints,omitempty"`
	Worker    int      `json:"worker_pid,omitempty"`
	// Claim lets the next worker tell whether pods have used the volume since it was mapped.
	Claim *nbd.Claim `json:"claim,omitempty"`
}

// Describe describes a device and its processes.
func Describe(d blockdev.Device) *Mapping {
	m := &Mapping{
		Name: d.Name, Path: blockdev.Link(d.Name), Device: d.Path, Driver: string(d.Driver), SizeBytes: d.Size(), ReadOnly: d.ReadOnly(),
		State: mapConnected, Record: ReadRecord(d.Name),
	}
	var running bool
	switch m.PID, running = mappingOwner(d.Name); {
	case !running:
		m.State = mapStopped
		m.Node = ""
		m.Worker = 0
	case m.Node == "":
		m.State = mapReconnecting
	}
	return m
}

// ReadRecord returns the zero value if nothing is recorded.
func ReadRecord(name string) (s Record) {
	if b, err := os.ReadFile(filepath.Join(mapStateDir, name+".json")); err == nil {
		_ = json.Unmarshal(b, &s) // it is replaced atomically
	}
	return s
}

func (s Record) write(name string) error {
	b, err := json.Marshal(s)
	if err != nil {
		return err
	}
	file := filepath.Join(mapStateDir, name+".json")
	if err := os.WriteFile(file+".new", b, 0o644); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}

// disconnectMapState records that a mapping has no worker.
func disconnectMapState(name string) error {
	s := ReadRecord(name)
	s.Node, s.Worker = "", 0
	return s.write(name)
}

// lockMapping makes this process the supervisor of a name. It returns nil if another is. The
// holder must not call mappingOwner for the name: closing the file would release the lock.
func lockMapping(name string) (*os.File, error) {
	if err := os.MkdirAll(mapStateDir, 0o755); err != nil {
		return nil, err
	}
	for {
		f, err := os.OpenFile(filepath.Join(mapStateDir, name+".lock"), os.O_CREATE|os.O_RDWR, 0o644)
		if err != nil {
			return nil, err
		}
		if err := unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}); err != nil {
			f.Close()
			if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
				err = nil
			}
			return nil, err
		}
		var st unix.Stat_t
		if err := unix.Fstat(int(f.Fd()), &st); err != nil || st.Nlink > 0 {
			return f, err
		}
		f.Close() // its last holder has removed it
	}
}

// mappingOwner returns the supervisor of a name. Its PID is 0 in another PID namespace.
func mappingOwner(name string) (pid int, running bool) {
	f, err := os.Open(filepath.Join(mapStateDir, name+".lock"))
	if err != nil {
		return 0, false
	}
	defer f.Close()
	lock := unix.Flock_t{Type: unix.F_RDLCK}
	if unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock) != nil || lock.Type == unix.F_UNLCK {
		return 0, false
	}
	return int(lock.Pid), true
}

// forgetMapping removes the files of a name that has no supervisor.
func forgetMapping(name string) error {
	lock, err := lockMapping(name)
	if lock == nil {
		return err
	}
	return unlockMapping(name, lock)
}

// unlockMapping releases the lock. It keeps the state of a device that can still be resumed.
func unlockMapping(name string, lock *os.File) (err error) {
	defer lock.Close()
	if _, exists := blockdev.Find(name); !exists {
		err = os.Remove(filepath.Join(mapStateDir, name+".json"))
		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		err = errors.Join(err, blockdev.Unlink(name))
	}
	return errors.Join(err, os.Remove(lock.Name()))
}
