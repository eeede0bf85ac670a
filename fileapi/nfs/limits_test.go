package nfs

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/buildbarn/go-xdr/pkg/protocols/nfsv4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/clients"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfsclient"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/fileapi/nfs/oncrpc"
	"github.com/cairn-storage/cairn/fileapi/nfs/xdr"
	"github.com/cairn-storage/cairn/internal/arena"
)

// rawOp returns an operation with any bytes as its arguments.
func rawOp(number nfsv4.NfsOpnum4, args []byte) nfsclient.Op {
	op := nfsclient.NewOp(number, nil, nil)
	op.Args = func(w *xdr.Writer) { _, _ = w.Write(args) }
	return op
}

func TestBadRequestsGetTheirStatus(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root := e.mount("10.0.0.1")
		c, putRoot := root.Client, rawOp(nfsv4.OP_PUTROOTFH, nil)
		require.Equal(t, nfserr.OpNotInSession, c.DoAlone(ctx, putRoot))
		require.Equal(t, nfserr.BadSession, c.DoAlone(ctx, rawOp(nfsv4.OP_SEQUENCE, make([]byte, 32))))
		require.Equal(t, nfserr.TooManyOps, c.Do(ctx, slices.Repeat([]nfsclient.Op{putRoot}, maxOperations)...))
		require.Equal(t, nfserr.ReqTooBig, root.Do(ctx, rawOp(nfsv4.OP_WRITE, make([]byte, 2<<20))))
		require.Equal(t, nfserr.OpIllegal, c.Do(ctx, rawOp(nfsv4.OP_SEEK, nil)))
		require.Equal(t, nfserr.NotSupp, c.Do(ctx, rawOp(nfsv4.OP_LAYOUTGET, nil)))
		require.Equal(t, nfserr.NoFileHandle, c.Do(ctx, rawOp(nfsv4.OP_GETFH, nil)))
		require.Equal(t, nfserr.BadXDR, root.Do(ctx, rawOp(nfsv4.OP_LOOKUP, []byte{0xff, 0xff, 0xff, 0xff})))
		require.Equal(t, nfserr.BadName, root.Remove(ctx, "a/b"))
		require.Equal(t, nfserr.NameTooLong, root.Remove(ctx, strings.Repeat("x", 256)))
		require.Equal(t, nfserr.FBig, must(root.Open(ctx, "f", os.O_RDWR|os.O_CREATE)).WriteAt(ctx, []byte("x"), -1))
	})
}

func TestLimitsOfOneClient(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root := e.mount("10.0.0.1")
		for range clients.MaxSessions - 1 {
			e.connect("10.0.0.1")
		}
		require.Equal(t, nfserr.NoSpc, failure(nfsclient.Connect(ctx, e.config("10.0.0.1"))))
		for range machine.MaxStates {
			must(root.Open(ctx, "f", os.O_CREATE))
		}
		require.Equal(t, nfserr.NoSpc, failure(root.Open(ctx, "f", os.O_RDONLY)))
		must(e.mount("10.0.0.2").Open(ctx, "f", os.O_RDONLY))
	})
}

func TestRecordsOfVanishedClientsAreRemoved(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		connect := func(host int) {
			cfg := e.config("10.0.0.1")
			cfg.Host = fmt.Sprint(host)
			must(nfsclient.Connect(ctx, cfg)).Abandon()
		}
		for host := range 50 {
			connect(host)
		}
		time.Sleep(8 * 24 * time.Hour)
		for host := range 50 {
			connect(50 + host)
		}
		records := must(table.Open(e.mem, "nfs-clients").Scan(ctx, table.Essential, table.Range{To: []byte("d")})).Rows
		require.GreaterOrEqual(t, len(records), 50)
		require.Less(t, len(records), 100)
	})
}

func TestStalledSendersDelayNobodyElse(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		root := e.mount("10.0.0.1")
		for i := range 200 {
			from := "10.0.0.2"
			if i%2 == 0 {
				from = fmt.Sprint("10.0.1.", i) // no export allows these
			}
			must(e.nodes[0].listener.dial(from).Write(binary.BigEndian.AppendUint32(nil, oncrpc.LastFragment|1<<20)))
		}
		for i := range 2400 {
			must(e.nodes[0].listener.dial(fmt.Sprint("10.0.0.", 10+i%4)).Write(binary.BigEndian.AppendUint32(nil, oncrpc.LastFragment|100)))
		}
		time.Sleep(2 * time.Second)
		require.Less(t, arena.ReadStats().InUseSize, int64(32<<20))
		began := time.Now()
		require.NoError(t, root.WriteFile(ctx, "f", pattern(1<<20)))
		require.Zero(t, time.Since(began))
	})
}

func TestMemoryOfAThousandClients(t *testing.T) {
	inUse := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc + m.StackInuse)
	}
	bubble(t, func(t *testing.T, e *env) {
		before := inUse()
		for i := range 1000 {
			cfg := e.config(fmt.Sprint("10.0.0.", i%250))
			cfg.Host = fmt.Sprint("host", i)
			must(must(nfsclient.Connect(ctx, cfg)).Mount(ctx, "home"))
		}
		grown := inUse() - before
		t.Logf("%d MiB", grown>>20)
		require.Less(t, grown, int64(64<<20))
	})
}

// FuzzOperation sends any bytes as an operation on a directory and on an open file. The server must
// answer, and log no error.
func FuzzOperation(f *testing.F) {
	for number := range operations {
		f.Add(uint8(number), false, []byte{})
		f.Add(uint8(number), false, bytes.Repeat([]byte{0, 0, 0, 1}, 24))
		f.Add(uint8(number), true, append([]byte{0, 0, 0, 1}, make([]byte, 96)...))
	}
	f.Fuzz(func(t *testing.T, number uint8, onFile bool, args []byte) {
		bubble(t, func(t *testing.T, e *env) {
			root := e.mount("10.0.0.1")
			ops := []nfsclient.Op{rawOp(nfsv4.OP_SAVEFH, nil)}
			if onFile { // it becomes the current stateid
				ops = append(ops, nfsclient.NewOp(nfsv4.OP_OPEN, &nfsv4.Open4args{
					ShareAccess: nfsv4.OPEN4_SHARE_ACCESS_BOTH, Claim: &nfsv4.OpenClaim4_CLAIM_NULL{File: "f"},
					Openhow: &nfsv4.Openflag4_OPEN4_CREATE{How: &nfsv4.Createhow4_GUARDED4{}},
				}, &nfsv4.Open4resok{}))
			}
			limited, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			if err := root.Do(limited, append(ops, rawOp(nfsv4.NfsOpnum4(number), args))...); err != nil {
				require.IsType(t, nfserr.OK, err)
			}
			must(root.Stat(ctx))
		})
	})
}

// FuzzConnection sends any bytes on a connection of their own.
func FuzzConnection(f *testing.F) {
	var call xdr.Writer
	call.Uint32(oncrpc.LastFragment|56, 1, 0, oncrpc.Version, program, majorVersion, 1, 0, 0, 0, 0, 0, minorVersion, 1, uint32(nfsv4.OP_EXCHANGE_ID))
	f.Add(call.Bytes())
	f.Add(append([]byte("PROXY TCP4 10.0.0.3 10.0.0.4 1 2\r\n\x00\x00\x00\x00"), call.Bytes()...))
	f.Add([]byte("GET / HTTP/1.1\r\n\r\n"))
	f.Fuzz(func(t *testing.T, stream []byte) {
		bubble(t, func(t *testing.T, e *env) {
			for _, from := range []string{"10.0.0.2", "10.9.9.9"} {
				conn := e.nodes[0].listener.dial(from)
				go func() { _, _ = conn.Write(stream) }()
				must(io.Copy(io.Discard, conn)) // until the server hangs up
			}
			e.mount("10.0.0.1")
		})
	})
}
