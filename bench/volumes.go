package main

import (
	"context"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/loadgen"
)

const (
	// volumeSize is the part of a volume that is used.
	volumeSize = 512 * mib
	// journalTail is the time after writes in which journals are flushed.
	journalTail = 3 * time.Second
)

type volumeLoad loadgen.VolumeLoad

func (l volumeLoad) load(ctx context.Context, s *system) (work, error) {
	conn, err := prepare(s, "volume", func() (*nbd.Client, error) { return fullVolume(ctx, s) })
	if err != nil {
		return work{}, err
	}
	return l.on(conn), nil
}

func (l volumeLoad) on(conn *nbd.Client) work {
	w := loadgen.VolumeLoad(l).On(conn, volumeSize)
	if l.Write {
		w.Finish = conn.Flush
		w.Tail = journalTail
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
	fill := volumeLoad{Size: mib, Depth: 8, Ops: volumeSize / mib, Write: true}
	return conn, errors.Join(fill.on(conn).Run(ctx), retry.Sleep(ctx, journalTail))
}
