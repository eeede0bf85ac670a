package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"sync"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfsclient"
	"github.com/cairn-storage/cairn/loadgen"
)

// nfsGroup uses the Go client, so that no kernel cache hides the servers. Every write is stable.
var nfsGroup = group{setups: []setup{cairnOne, {"NFS-Ganesha", startGanesha}}, rows: []row{
	{"nfs-write", "NFS, write 1 MiB, queue 8", 3, overNFS(writeOverNFS)},
	{"nfs-read", "NFS, read 1 MiB, queue 8", 2, overNFS(readOverNFS(mib, fileSize/mib, 1))},
	{"nfs-randread", "NFS, random read 4 KiB, queue 8", 2, overNFS(readOverNFS(4*kib, 10_000, 48_271))},
	{"nfs-create", "NFS, create a file of 4 KiB, queue 8", 3, overNFS(createOverNFS)},
}}

var nfsStreamCheck = check{"nfs-stream", cairnOne, streamBothWays, []checkResult{
	{What: "Rate of writing a file over NFS ÷ through a mount", Target: 0.7, AtLeast: true},
	{What: "Rate of reading a file over NFS ÷ through a mount", Target: 0.7, AtLeast: true},
}}

func streamBothWays(ctx context.Context, s *system) ([]float64, error) {
	var rates []float64
	for _, load := range []workload{overNFS(writeOverNFS), onMounts(writeFile), overNFS(readOverNFS(mib, fileSize/mib, 1)), onMounts(readFile)} {
		got, err := measure(ctx, s, load, "")
		if err != nil {
			return nil, err
		}
		rates = append(rates, got.Rate)
	}
	return []float64{rates[0] / rates[1], rates[2] / rates[3]}, nil
}

const (
	nfsExport   = "nfs"
	nfsQueue    = 8
	ganeshaPort = 12049
)

const ganeshaConfig = `NFS_CORE_PARAM { Protocols = 4; NFS_Port = %d; Bind_addr = %s; Enable_NLM = false; Enable_RQUOTA = false; Enable_UDP = false; }
NFSV4 { Graceless = true; Only_Numeric_Owners = true; RecoveryRoot = %q; }
NFS_KRB5 { Active_krb5 = false; }
EXPORT { Export_Id = 1; Path = %q; Pseudo = /%s; Access_Type = RW; Squash = None; SecType = sys; FSAL { Name = VFS; } }
`

func startGanesha(ctx context.Context, s *system) error {
	config := fmt.Appendf(nil, ganeshaConfig, ganeshaPort, peerHost, s.path("recovery"), s.path("export"), nfsExport)
	if err := errors.Join(os.Mkdir(s.path("export"), 0o755), os.WriteFile(s.path("ganesha.conf"), config, 0o644)); err != nil {
		return err
	}
	env := []string{"DBUS_SYSTEM_BUS_ADDRESS=unix:path=" + s.path("no-bus")}
	if err := s.serve(env, "ganesha.nfsd", "-F", "-f", s.path("ganesha.conf"), "-L", "STDERR", "-p", s.path("pid")); err != nil {
		return err
	}
	return awaitPort(ctx, peerAddress(ganeshaPort))
}

// exportOverNFS returns the address at which a system has nfsExport.
func exportOverNFS(ctx context.Context, s *system) (string, error) {
	if s.admin == nil {
		return peerAddress(ganeshaPort), nil
	}
	if _, err := s.admin.CreateFilesystem(ctx, client.CreateFilesystemRequest{Name: nfsExport}); err != nil {
		return "", err
	}
	x, err := s.admin.UpdateNFSExport(ctx, nfsExport, client.NFSExportUpdate{Enabled: new(true), Allow: []client.NFSRule{{Network: "127.0.0.1", Root: true}}})
	if err != nil {
		return "", err
	}
	return x.Address, nil
}

type nfsLoad func(ctx context.Context, s *system, root nfsclient.Node, name string) (work, error)

// overNFS gives each round a new client, whose lease cannot have run out, and an unused name.
func overNFS(load nfsLoad) workload {
	return func(ctx context.Context, s *system) (work, error) {
		address, err := prepare(s, "nfs", func() (string, error) { return exportOverNFS(ctx, s) })
		if err != nil {
			return work{}, err
		}
		name := rand.Text()[:8]
		c, err := nfsclient.Connect(ctx, nfsclient.Config{Host: name, Slots: nfsQueue, Dial: func(ctx context.Context) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}})
		if err != nil {
			return work{}, err
		}
		s.onStop(c.Abandon)
		root, err := c.Mount(ctx, nfsExport)
		if err != nil {
			return work{}, err
		}
		return load(ctx, s, root, name)
	}
}

func writeOverNFS(ctx context.Context, _ *system, root nfsclient.Node, name string) (work, error) {
	f, err := root.Open(ctx, name, os.O_WRONLY|os.O_CREATE)
	return work{Clients: nfsQueue, Ops: fileSize / mib, Finish: func() error { return f.Close(ctx) }, Do: func(ctx context.Context, i int) error {
		return f.WriteAt(ctx, loadgen.SomeBytes(mib), int64(i)*mib)
	}}, err
}

// readOverNFS reads blocks of one file that are stride blocks apart.
func readOverNFS(size, ops, stride int) nfsLoad {
	return func(ctx context.Context, s *system, root nfsclient.Node, name string) (work, error) {
		written, err := prepare(s, "nfs file", func() (string, error) {
			w, err := writeOverNFS(ctx, s, root, name)
			if err != nil {
				return "", err
			}
			return name, w.Run(ctx)
		})
		if err != nil {
			return work{}, err
		}
		f, err := root.Open(ctx, written, os.O_RDONLY)
		buffers := sync.Pool{New: func() any { return new(make([]byte, size)) }}
		return work{Clients: nfsQueue, Ops: ops, Finish: func() error { return f.Close(ctx) }, Do: func(ctx context.Context, i int) error {
			buffer := buffers.Get().(*[]byte)
			defer buffers.Put(buffer)
			n, err := f.ReadAt(ctx, *buffer, int64(i*stride*size%fileSize))
			if err == nil && n < size {
				return io.ErrUnexpectedEOF
			}
			return err
		}}, err
	}
}

func createOverNFS(ctx context.Context, _ *system, root nfsclient.Node, name string) (work, error) {
	dir, err := root.Mkdir(ctx, name, 0o755)
	return work{Clients: nfsQueue, Ops: 1000, Do: func(ctx context.Context, i int) error {
		return dir.WriteFile(ctx, strconv.Itoa(i), loadgen.SomeBytes(4*kib))
	}}, err
}
