package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/client"
)

const (
	// originals is how many objects are stored through S3. Neighbouring copies have different
	// originals, so that a block compresses no better than one of real objects.
	originals      = 1000
	originalPrefix = "original"
	keysPerTable   = 200_000
)

// fill gives the bucket that many keys. Ten million PUTs take hours on a small host, so it stops the
// nodes and adds copies of a few objects' metadata to each replica. The bucket must not be encrypted,
// because a data key is bound to its object's name.
func fill(ctx context.Context, s *system, keys int) error {
	err := work{Clients: 16, Ops: originals, Do: func(ctx context.Context, i int) error {
		return s.s3.Put(ctx, bucket, fmt.Sprintf("%s%08d", originalPrefix, i), 100)
	}}.Run(ctx)
	if err := errors.Join(err, scrubMetadata(ctx, s), s.cluster.Stop()); err != nil {
		return err
	}
	var tables []string
	for _, n := range s.cluster.Nodes() {
		log.Printf("adding %d keys to node %s if it has a replica", keys, n.Name)
		err := withMetadata(n.Dir, func(db *pebble.DB) error {
			rows, err := originalRows(db)
			if err != nil || len(rows) == 0 {
				return err
			}
			if len(rows) > originals { // fewer if the last ones are only in its log
				return fmt.Errorf("node %s has %d rows for %d objects", n.Name, len(rows), originals)
			}
			if tables == nil {
				tables, err = writeCopies(s.dir, db.TableFormat(), rows, keys)
				if err != nil {
					return err
				}
			}
			return ingest(ctx, db, tables)
		})
		if err != nil {
			return err
		}
	}
	if err := s.cluster.StartAll(ctx); err != nil {
		return err
	}
	s.keys, s.pids = keys, nil
	for _, n := range s.cluster.Nodes() {
		s.pids = append(s.pids, n.PID())
	}
	if err := awaitHealthy(ctx, s); err != nil {
		return err
	}
	return awaitSurvey(ctx, s)
}

// scrubMetadata has the replicas compared while they are small, so that the next scrub is weeks away.
// Otherwise the first one would read every key in the middle of the rounds.
func scrubMetadata(ctx context.Context, s *system) error {
	if _, err := s.admin.SetScrubSpeed(ctx, client.ScrubSpeedRequest{FullSpeed: true}); err != nil {
		return err
	}
	list, err := s.admin.Ranges(ctx, bucket)
	if err != nil {
		return err
	}
	return await(ctx, func() error {
		scrubs, err := s.admin.ListMetadataScrubs(ctx)
		if err == nil && !slices.ContainsFunc(scrubs, func(m client.MetadataScrub) bool { return m.Group == list.Ranges[0].Group && m.Completed != nil }) {
			return errors.New("the bucket's metadata has not been scrubbed")
		}
		return err
	})
}

// awaitSurvey waits for the daily survey of buckets, which starts within a minute and reads every key.
func awaitSurvey(ctx context.Context, s *system) error {
	log.Print("waiting for the survey of the bucket")
	_, err := s.coreShare(ctx, time.Minute)
	for share := 1.0; share > 0.2 && err == nil; {
		share, err = s.coreShare(ctx, 5*time.Second)
	}
	return err
}

// quiet drops Pebble's informational messages.
type quiet struct{ pebble.Logger }

func (quiet) Infof(string, ...any) {}

func withMetadata(nodeDir string, f func(*pebble.DB) error) error {
	o := &pebble.Options{ErrorIfNotExists: true, DisableWAL: true, DisableAutomaticCompactions: true, Logger: quiet{pebble.DefaultLogger}}
	o.Experimental.IngestSplit = func() bool { return true }
	db, err := pebble.Open(filepath.Join(nodeDir, "meta"), o)
	if err != nil {
		return err
	}
	// Tables are ingested below all others only if those are in the last level.
	err = db.Compact(context.Background(), nil, []byte{0xff, 0xff}, false)
	if err == nil {
		err = f(db)
	}
	return errors.Join(err, db.Close())
}

// metadataRow is a row of an object. Its key is the object's key between before and after.
type metadataRow struct{ before, after, value []byte }

func originalRows(db *pebble.DB) (rows []metadataRow, err error) {
	iter, err := db.NewIter(nil)
	if err != nil {
		return nil, err
	}
	for iter.First(); iter.Valid(); iter.Next() {
		if before, rest, found := bytes.Cut(bytes.Clone(iter.Key()), []byte(originalPrefix)); found {
			rows = append(rows, metadataRow{before, rest[8:], bytes.Clone(iter.Value())})
		}
	}
	return rows, iter.Close()
}

// writeCopies writes tables with the block size and the filter of node/raftgroup.
func writeCopies(dir string, format sstable.TableFormat, rows []metadataRow, keys int) (tables []string, err error) {
	for first := 0; first < keys; first += keysPerTable {
		tables = append(tables, filepath.Join(dir, fmt.Sprint("keys-", first, ".sst")))
		file, err := vfs.Default.Create(tables[len(tables)-1], vfs.WriteCategoryUnspecified)
		if err != nil {
			return nil, err
		}
		w := sstable.NewWriter(objstorageprovider.NewFileWritable(file), sstable.WriterOptions{
			TableFormat: format, BlockSize: 16 << 10, FilterPolicy: bloom.FilterPolicy(10),
		})
		for i := first; i < min(first+keysPerTable, keys) && err == nil; i++ {
			row := rows[i%len(rows)]
			err = w.Set(fmt.Appendf(nil, "%s%s%s", row.before, nthKey(i, keys), row.after), row.value)
		}
		if err := errors.Join(err, w.Close()); err != nil {
			return nil, err
		}
	}
	return tables, nil
}

// ingest adds links to the tables, because Pebble removes the files that it is given.
func ingest(ctx context.Context, db *pebble.DB, tables []string) error {
	var links []string
	for _, table := range tables {
		links = append(links, table+".link")
		if err := os.Link(table, table+".link"); err != nil {
			return err
		}
	}
	return db.Ingest(ctx, links)
}
