package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/loadgen"
	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	// volumeSize is the part of a volume that is used.
	volumeSize = 512 * mib
	// journalTail is the time after writes in which journals are flushed.
	journalTail = 3 * time.Second
)

var noise = loadgen.Random(2 * mib)

// someBytes returns up to 1 MiB that differ from call to call.
func someBytes(n int) []byte { return noise[rand.IntN(mib):][:n] }

var readBuffers = sync.Pool{New: func() any { return new([mib]byte) }}

// volumeLoad is requests of one kind on one NBD connection.
type volumeLoad struct {
	size, depth, ops     int
	random, write, flush bool
}

func (l volumeLoad) load(ctx context.Context, s *system) (work, error) {
	conn, err := prepare(s, "volume", func() (*nbd.Client, error) { return fullVolume(ctx, s) })
	if err != nil {
		return work{}, err
	}
	return l.on(conn), nil
}

func (l volumeLoad) on(conn *nbd.Client) work {
	w := work{clients: l.depth, ops: l.ops, do: func(_ context.Context, i int) error {
		if l.random {
			i = rand.Int()
		}
		offset := int64(i % (volumeSize / l.size) * l.size)
		if !l.write {
			buffer := readBuffers.Get().(*[mib]byte)
			defer readBuffers.Put(buffer)
			return conn.Read(buffer[:l.size], offset)
		}
		if err := conn.Write(someBytes(l.size), offset, false); err != nil || !l.flush {
			return err
		}
		return conn.Flush()
	}}
	if l.write {
		w.finish, w.tail = conn.Flush, journalTail
	}
	return w
}

// fullVolume creates a volume and fills it, so that no read finds a hole.
func fullVolume(ctx context.Context, s *system) (*nbd.Client, error) {
	address, name, err := s.export(ctx)
	if err != nil {
		return nil, err
	}
	conn, err := nbd.Connect(ctx, "tcp", address, name)
	if err != nil {
		return nil, err
	}
	s.onStop(conn.Abort)
	fill := volumeLoad{size: mib, depth: 8, ops: volumeSize / mib, write: true}
	return conn, errors.Join(fill.on(conn).run(ctx), retry.Sleep(ctx, journalTail))
}
