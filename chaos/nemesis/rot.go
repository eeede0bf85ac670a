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
const neighbours = 16

// leaderRot damages the rows of the objects that a watch reads, in the tables of a running leader.
func (f *Fault) leaderRot(ctx context.Context) error {
	w, err := f.prepareWatch(ctx)
	if err != nil {
		return err
	}
	objects, err := w.surroundSentinels(ctx)
	if err != nil {
		return err
	}
	err = f.targetRestartedLeader(ctx)
	if err != nil {
		return err
	}
	flipped, err := rotTables(f.metaDir(), objects)
	if err != nil {
		return err
	}
	if flipped == 0 {
		return fmt.Errorf("the tables in %s have none of the %d objects that were just written", f.metaDir(), len(objects))
	}
	f.Say("%d bits in the tables of the leader %s, watched for %v", flipped, f.Victim.Name, f.watchTime())
	err = w.run(ctx, f.watchTime())
	if err != nil {
		return err
	}
	return f.scrub(ctx)
}

// surroundSentinels writes the neighbours, and returns them with the sentinels.
func (w *watch) surroundSentinels(ctx context.Context) (all []workload.Object, err error) {
	for _, s := range w.sentinels {
		if s.Size == workload.SampleSize { // its bytes are not in the tables
			continue
		}
		all = append(all, s.Object)
		for i := range neighbours {
			before, after := fmt.Sprint(s.Key[:len(s.Key)-1], i), fmt.Sprint(s.Key, i)
			for _, key := range []string{before, after} {
				o := workload.SmallObject(s.Bucket, key)
				err := eventually(ctx, "write an object", func(ctx context.Context) error { return w.gateways[0].Put(ctx, o) })
				if err != nil {
					return nil, err
				}
				all = append(all, o)
			}
		}
	}
	return all, nil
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

// rotTables flips a bit wherever the Pebble tables under dir have the bytes of one of the objects.
func rotTables(dir string, objects []workload.Object) (flipped int, err error) {
	var needles [][]byte
	for _, o := range objects {
		needles = append(needles, o.Bytes()[o.Size/2:][:32]) // random bytes, which compression leaves as they are
	}
	err = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err == nil && slices.Contains([]string{".sst", ".blob"}, filepath.Ext(path)) {
			var n int
			n, err = rotFile(path, needles)
			flipped += n
		}
		if errors.Is(err, fs.ErrNotExist) { // a compaction has replaced it
			return nil
		}
		return err
	})
	return flipped, err
}

func rotFile(path string, needles [][]byte) (flipped int, err error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	for _, needle := range needles {
		at := bytes.Index(content, needle)
		if at < 0 {
			continue
		}
		_, err := file.WriteAt([]byte{content[at] ^ 1}, int64(at))
		if err != nil {
			return flipped, err
		}
		flipped++
	}
	return flipped, file.Sync()
}
