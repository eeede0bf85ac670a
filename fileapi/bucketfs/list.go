package bucketfs

import (
	"cmp"
	"context"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/store"
)

// entry is a name in a directory. Its cookie is a hash of the name, so a listing goes on at the
// right place though the bucket was asked again in between.
type entry struct {
	cookie uint64
	name   string
	part   string
	dir    bool
	ahead  *found    // what the bucket said of it before anybody has asked
	seen   time.Time // when it was asked
}

// listing is what a directory has: all that the bucket said, and what was changed here since.
type listing struct {
	at    time.Time // when the bucket was asked
	used  time.Time
	names map[string]*entry
	order []*entry // by cookie

	looked int // which was looked up last
	asked  int // those before were asked for ahead
}

// coming is a listing that the bucket is being asked for.
type coming struct {
	done    chan struct{}
	listing *listing
	err     error
	notes   []note
}

// note is a change that was made here. A nil entry has lost its name.
type note struct {
	name string
	*entry
}

// idle is how long a listing is kept for who reads it slowly.
const idle = time.Minute

var seed = maphash.MakeSeed()

// dots is the last cookie of "." and "..", which are not ours.
const dots = 2

func cookieOf(name string) uint64 {
	return max(maphash.String(seed, name)>>1, dots+1)
}

func byCookie(e *entry, cookie uint64) int { return cmp.Compare(e.cookie, cookie) }

func (l *listing) add(e *entry) {
	l.remove(e.name)
	e.cookie = cookieOf(e.name)
	at, taken := slices.BinarySearchFunc(l.order, e.cookie, byCookie)
	for ; taken; taken = at < len(l.order) && l.order[at].cookie == e.cookie {
		at++
		e.cookie++
	}
	l.order = slices.Insert(l.order, at, e)
	l.names[e.name] = e
}

func (l *listing) remove(name string) {
	if e := l.names[name]; e != nil {
		at, _ := slices.BinarySearchFunc(l.order, e.cookie, byCookie)
		l.order = slices.Delete(l.order, at, at+1)
		delete(l.names, name)
	}
}

func (l *listing) note(n note) {
	if n.entry == nil {
		l.remove(n.name)
	} else {
		e := *n.entry
		l.add(&e)
	}
}

// noteLocked has the listings of its directory know that a node was changed here. What the
// bucket is being asked about it counts for nothing then.
func (n *node) noteLocked() {
	if n.parent != nil {
		n.parent.changedLocked(note{n.name, &entry{name: n.name, part: n.part, dir: n.dir}})
	}
}

func (d *node) changedLocked(n note) {
	if n.entry == nil {
		d.missLocked(n.name)
	}
	if d.listing != nil {
		d.listing.note(n)
	}
	if d.coming != nil {
		d.coming.notes = append(d.coming.notes, n)
	}
}

// Entries lists a directory. There are no attributes with it: each would be a request.
func (fs *FS) Entries(ctx context.Context, dir machine.Ino, after uint64, most int, _ bool) (*machine.Entries, error) {
	d, err := fs.directory(dir)
	if err != nil {
		return nil, err
	}
	fs.mu.Lock()
	l := d.listing
	fs.mu.Unlock()
	if after <= dots || l == nil { // else who reads on gets the rest of what he has begun
		if l, err = fs.list(ctx, d, believed); err != nil {
			return nil, err
		}
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	l.used = time.Now()
	at, _ := slices.BinarySearchFunc(l.order, after+1, byCookie)
	end := min(at+most, len(l.order))
	out := &machine.Entries{End: end == len(l.order)}
	for _, e := range l.order[at:end] {
		x := machine.Entry{Cookie: e.cookie, Ino: machine.Ino(e.cookie), Type: machine.TypeFile, Name: e.name}
		if e.dir {
			x.Type = machine.TypeDir
		}
		if n := d.children[e.name]; n != nil {
			x.Ino = n.no
		}
		out.List = append(out.List, x)
	}
	return out, nil
}

// list returns a listing of a directory that is not older than an age. Several who want it ask
// once.
func (fs *FS) list(ctx context.Context, d *node, age time.Duration) (*listing, error) {
	fs.mu.Lock()
	if l := d.listing; l != nil && time.Since(l.at) < age {
		fs.mu.Unlock()
		return l, nil
	}
	_, ok := fs.keyLocked(d)
	c := d.coming
	if ok && c == nil {
		c = &coming{done: make(chan struct{})}
		d.coming = c
		fs.work.Go(func() { fs.fetch(d, c) })
	}
	fs.mu.Unlock()
	if !ok {
		return nil, stale(d.no)
	}
	select {
	case <-c.done:
		return c.listing, c.err
	case <-ctx.Done():
		return nil, errGoesOn
	}
}

// entriesLocked asks the bucket what is in a directory, again if that was moved meanwhile: half
// of it may have been gone. It lets go of FS.mu while it waits, and returns when it asked.
func (fs *FS) entriesLocked(d *node) ([]*entry, time.Time, error) {
	for {
		prefix, ok := fs.keyLocked(d)
		now, asked := time.Now(), fs.moves
		if !ok {
			return nil, now, stale(d.no)
		}
		fs.mu.Unlock()
		all, err := fs.entries(prefix)
		fs.mu.Lock()
		if err != nil || !d.movedLocked(asked) {
			return all, now, err
		}
	}
}

// fetch gets a listing for all who wait for it.
func (fs *FS) fetch(d *node, c *coming) {
	defer close(c.done)
	fs.mu.Lock()
	defer fs.mu.Unlock()
	all, now, err := fs.entriesLocked(d)
	d.coming, c.err = nil, err
	if err != nil {
		return
	}
	l := &listing{at: now, used: time.Now(), names: make(map[string]*entry, len(all)), order: all}
	slices.SortFunc(all, func(a, b *entry) int { return cmp.Or(cmp.Compare(a.cookie, b.cookie), cmp.Compare(a.name, b.name)) })
	for i, e := range all {
		if i > 0 {
			e.cookie = max(e.cookie, all[i-1].cookie+1)
		}
		l.names[e.name] = e
	}
	for _, n := range d.children { // what is written and was never closed
		if !n.dir && n.tag == "" {
			l.add(&entry{name: n.name, part: n.part})
		}
	}
	for _, n := range c.notes {
		l.note(n)
	}
	d.listing, c.listing = l, l
	fs.listed[d] = struct{}{}
	for other := range fs.listed {
		if l := other.listing; l == nil || time.Since(l.used) > idle {
			other.listing = nil
			delete(fs.listed, other)
		}
	}
}

// entries returns what the bucket has in a directory.
func (fs *FS) entries(prefix string) ([]*entry, error) {
	var files, all []*entry
	dirs := map[string]bool{}
	pages := s3.NewListObjectsV2Paginator(fs.cfg.Client, &s3.ListObjectsV2Input{
		Bucket: &fs.cfg.Bucket, Prefix: &prefix, Delimiter: aws.String("/"), EncodingType: types.EncodingTypeUrl,
	})
	for pages.HasMorePages() {
		p, err := pages.NextPage(fs.ctx)
		if err != nil {
			return nil, fs.failed("list", prefix, err)
		}
		for _, x := range p.CommonPrefixes {
			key, err := decoded(x.Prefix)
			if err != nil {
				return nil, err
			}
			part := strings.TrimSuffix(strings.TrimPrefix(key, prefix), "/")
			dirs[part] = true
			all = append(all, &entry{name: nameOf(part, true, false), part: part, dir: true})
		}
		for _, x := range p.Contents {
			key, err := decoded(x.Key)
			if err != nil {
				return nil, err
			}
			if part := strings.TrimPrefix(key, prefix); part != "" { // else it is the marker
				files = append(files, &entry{part: part})
			}
		}
	}
	for _, e := range files {
		e.name = nameOf(e.part, false, dirs[e.part])
	}
	all = append(all, files...)
	for _, e := range all {
		e.cookie = cookieOf(e.name)
	}
	return all, nil
}

// decoded returns a key as it is. It is listed in the encoding of URLs, because XML has not all
// characters.
func decoded(s *string) (string, error) {
	key, err := uri.DecodeForm(aws.ToString(s))
	if err != nil {
		return "", store.Errorf(store.KindInvalid, "read a listing", "%w", err)
	}
	return key, nil
}
