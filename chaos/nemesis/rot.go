package nemesis

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
)

// neighbours is how many objects lie on each side of a sentinel. They keep the rows that others
// read out of its block, which would otherwise be in the node's cache.
const neighbours = 8

// leaderRot damages the rows of the objects that a watch reads, in the tables of a running leader.
func (f *Fault) leaderRot(ctx context.Context) error {
	w, err := f.prepareWatch(ctx)
	if err != nil {
		return err
	}
	err = w.surroundSentinels(ctx)
	if err != nil {
		return err
	}
	err = f.targetRestartedLeader(ctx)
	if err != nil {
		return err
	}
	flipped, err := rotTables(f.metaDir(), []byte(w.prefix))
	if err != nil {
		return err
	}
	if flipped == 0 {
		return fmt.Errorf("the tables in %s have none of the keys under %s that were just written", f.metaDir(), w.prefix)
	}
	f.Say("%d bits in the tables of the leader %s, watched for %v", flipped, f.Victim.Name, f.watchTime())
	err = w.run(ctx, f.watchTime())
	if err != nil {
		return err
	}
	return f.scrub(ctx)
}

// surroundSentinels writes the neighbours of the small sentinels.
func (w *watch) surroundSentinels(ctx context.Context) error {
	for _, s := range w.sentinels {
		if s.Size == workload.SampleSize { // it shares a bucket with a small one
			continue
		}
		for i := range neighbours {
			before, after := fmt.Sprint(s.Key[:len(s.Key)-1], i), fmt.Sprint(s.Key, i)
			for _, key := range []string{before, after} {
				o := workload.SmallObject(s.Bucket, key)
				err := eventually(ctx, "write an object", func(ctx context.Context) error { return w.gateways[0].Put(ctx, o) })
				if err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// targetRestartedLeader restarts leaders until a node that was restarted leads a metadata group, and
// makes it the victim. The restart has put its rows into tables and emptied its cache.
func (f *Fault) targetRestartedLeader(ctx context.Context) error {
	var restarted nodes
	for {
		err := f.expectStatus(ctx, "find a leader", func(s *testproc.Status) error {
			for _, n := range restarted {
				if slices.ContainsFunc(s.Metadata.Groups, func(g testproc.Group) bool { return g.Name != "root" && g.Leader == n.Name }) {
					f.Victim = n
				}
			}
			return f.targetLeader(s)
		})
		if err != nil || slices.Contains(restarted, f.Victim) {
			return err
		}
		err = f.stopUnderLoad(f.Victim)
		if err != nil {
			return err
		}
		err = start(ctx, f.Victim)
		if err != nil {
			return err
		}
		restarted = append(restarted, f.Victim)
	}
}

// rotTables flips a bit wherever the Pebble tables under dir have the prefix of some keys. It is
// random, so even a compressed block with such a key has it once.
func rotTables(dir string, prefix []byte) (flipped int, err error) {
	err = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(path) == ".sst" {
			var n int
			n, err = rotFile(path, prefix)
			flipped += n
		}
		if errors.Is(err, fs.ErrNotExist) { // a compaction has replaced it
			return nil
		}
		return err
	})
	return flipped, err
}

func rotFile(path string, prefix []byte) (flipped int, err error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	for at := bytes.Index(content, prefix); at >= 0; at = bytes.Index(content, prefix) {
		content[at] ^= 1
		_, err := file.WriteAt(content[at:at+1], int64(at))
		if err != nil {
			return flipped, err
		}
		flipped++
	}
	return flipped, file.Sync()
}
