package loadgen

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"sync"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/client"
)

const mib = 1 << 20

// noise is made at its first use, because every command of the binary would pay for it.
var noise = sync.OnceValue(func() []byte { return Random(2 * mib) })

// SomeBytes returns up to 1 MiB that differ from call to call.
func SomeBytes(n int) []byte { return noise()[rand.IntN(mib):][:n] }

var readBuffers = sync.Pool{New: func() any { return new([mib]byte) }}

// VolumeLoad is requests of one kind, of up to 1 MiB, on one NBD connection.
type VolumeLoad struct {
	Size, Depth, Ops     int
	Random, Write, Flush bool
}

// On returns the work for the first span bytes of a volume.
func (l VolumeLoad) On(conn *nbd.Client, span int) Work {
	return Work{Clients: l.Depth, Ops: l.Ops, Do: func(_ context.Context, i int) error {
		if l.Random {
			i = rand.Int()
		}
		offset := int64(i % (span / l.Size) * l.Size)
		if !l.Write {
			buffer := readBuffers.Get().(*[mib]byte)
			defer readBuffers.Put(buffer)
			return conn.Read(buffer[:l.Size], offset)
		}
		if err := conn.Write(SomeBytes(l.Size), offset, false); err != nil || !l.Flush {
			return err
		}
		return conn.Flush()
	}}
}

// CreateVolume creates a volume whose limits are beyond what a host can do.
func CreateVolume(ctx context.Context, api *client.Client, name string) (*client.Volume, error) {
	return api.CreateVolume(ctx, client.CreateVolumeRequest{Name: name, SizeGiB: 200, Type: "gp3", IOPS: 80_000, ThroughputMiB: 2000})
}

// WriteFile creates a file, and returns the work of writing it, 1 MiB at a time, and syncing it.
func WriteFile(path string, mibs int) (Work, error) {
	f, err := os.Create(path)
	return Work{Clients: 1, Ops: mibs, Do: func(context.Context, int) error {
		_, err := f.Write(SomeBytes(mib))
		return err
	}, Finish: func() error { return errors.Join(f.Sync(), f.Close()) }}, err
}

// Puts is the work of writing n objects.
func (c *S3) Puts(bucket string, key func(i int) string, size, clients, n int) Work {
	return Work{Clients: clients, Ops: n, Do: func(ctx context.Context, i int) error { return c.Put(ctx, bucket, key(i), size) }}
}

// Gets is the work of reading n objects.
func (c *S3) Gets(bucket string, key func(i int) string, size, clients, n int) Work {
	return Work{Clients: clients, Ops: n, Do: func(ctx context.Context, i int) error { return c.Get(ctx, bucket, key(i), int64(size)) }}
}
