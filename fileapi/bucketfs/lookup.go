package bucketfs

import (
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// Lookup finds what has a name.
func (fs *FS) Lookup(ctx context.Context, _ *machine.Caller, dir machine.Ino, name string) (*machine.Attr, error) {
	d, err := fs.directory(dir)
	if err != nil {
		return nil, err
	}
	n, err := fs.find(ctx, d, name, believed)
	if err != nil {
		return nil, err
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return n.attrLocked(fs.cfg.Group), nil
}

// Attr is stat. What is open stays what it was when it was opened.
func (fs *FS) Attr(ctx context.Context, no machine.Ino) (*machine.Attr, error) {
	n, err := fs.node(no)
	if err != nil {
		return nil, err
	}
	if err := fs.usable(ctx, n); err != nil {
		return nil, err
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return n.attrLocked(fs.cfg.Group), nil
}

// Fresh returns 0: nobody tells what others change, so the kernel has to ask.
func (fs *FS) Fresh(machine.Ino, uint32) time.Duration { return 0 }

// OnChange is for filesystems that hear what others change.
func (fs *FS) OnChange(func(mount.Change)) {}

// usable checks that a node is open or still has its name.
func (fs *FS) usable(ctx context.Context, n *node) error {
	fs.mu.Lock()
	pinned := n.opens > 0 || n == fs.root
	fs.mu.Unlock()
	if pinned {
		return nil
	}
	return fs.current(ctx, n, believed)
}

// current checks that a node still has its name, by answers that are not older than an age.
func (fs *FS) current(ctx context.Context, n *node, age time.Duration) error {
	for {
		fs.mu.Lock()
		d, name, asked := n.parent, n.name, fs.moves
		fs.mu.Unlock()
		if d == nil {
			return stale(n.no)
		}
		m, err := fs.find(ctx, d, name, age)
		if err == nil {
			fs.Forget(m.no, 1)
		}
		switch {
		case m == n:
			return nil
		case fs.moved(n, asked):
			continue
		case err == nil || absent(err):
			return stale(n.no)
		}
		return err
	}
}

// find returns what has a name, by answers that are not older than an age. The node counts as
// given to the kernel: who does not do that calls Forget.
func (fs *FS) find(ctx context.Context, d *node, name string, age time.Duration) (*node, error) {
	if len(name) > machine.MaxName {
		return nil, refuse(store.KindTooLarge, machine.ReasonLong, "look up", name)
	}
	for {
		fs.mu.Lock()
		prefix, ok := fs.keyLocked(d)
		n, known := fs.knownLocked(d, name, age)
		if ok && known && n != nil {
			n.refs++
		}
		before, asked := d.children[name], fs.moves
		fs.mu.Unlock()
		switch {
		case !ok:
			return nil, stale(d.no)
		case known && n == nil:
			return nil, refuse(store.KindNotFound, machine.ReasonName, "look up", name)
		case known:
			return n, nil
		}
		e, err := fs.ask(ctx, d, prefix, name, age)
		if err != nil {
			return nil, err
		}
		fs.mu.Lock()
		// What was changed here while the question was on its way is newer than the answer, which is
		// of another place if something was moved.
		moved := d.movedLocked(asked) || before.movedLocked(asked)
		if _, known := fs.knownLocked(d, name, age); !known && d.children[name] == before && !moved {
			fs.learnLocked(d, name, e)
		}
		fs.mu.Unlock()
	}
}

// knownLocked returns what is known of a name; nil: there is nothing.
func (fs *FS) knownLocked(d *node, name string, age time.Duration) (n *node, known bool) {
	if n = d.children[name]; n != nil {
		return n, n.local || n.touched || time.Since(n.seen) < age
	}
	if since, ok := d.missing[name]; ok && time.Since(since) < age {
		return nil, true
	}
	l := d.listing
	return nil, l != nil && time.Since(l.at) < age && l.names[name] == nil
}

// found is what the bucket has under a name: a directory, a file, or neither.
type found struct {
	part string
	dir  bool
	*object
}

// maxMissing bounds the names that are remembered as missing in one directory.
const maxMissing = 1000

func (d *node) missLocked(name string) {
	if d.missing == nil || len(d.missing) >= maxMissing {
		d.missing = map[string]time.Time{}
	}
	d.missing[name] = time.Now()
}

// learnLocked takes an answer of the bucket for true.
func (fs *FS) learnLocked(d *node, name string, f found) {
	n := d.children[name]
	switch {
	case f.object == nil:
		if n != nil {
			fs.detachLocked(n)
		}
		d.missLocked(name)
	case n != nil && n.dir == f.dir && (n.dir || n.tag == f.tag):
		n.object, n.seen = *f.object, time.Now()
	default:
		fs.addLocked(d, name, f.part, f.dir, f.object)
	}
}

// ask asks the bucket for a name.
func (fs *FS) ask(ctx context.Context, d *node, prefix, name string, age time.Duration) (f found, err error) {
	alias := isAlias(name)
	if alias { // only a listing tells what it stands for
		if _, err := fs.list(ctx, d, age); err != nil {
			return f, err
		}
	}
	q := question{part: name, dir: true, file: true}
	fs.mu.Lock()
	if l := d.listing; l != nil {
		e, fresh := l.names[name], alias || time.Since(l.at) < age
		if e != nil {
			fs.askAheadLocked(prefix, l, e)
		}
		switch {
		case e == nil && fresh:
			fs.mu.Unlock()
			return f, nil
		case e != nil && e.ahead != nil && time.Since(e.seen) < age:
			fs.mu.Unlock()
			return *e.ahead, nil
		case fresh:
			q = question{e.part, e.dir, !e.dir}
		}
	}
	fs.mu.Unlock()
	return fs.answer(ctx, prefix, q)
}

// question asks for a part of a key, which may be that of a directory, of a file, or of both.
type question struct {
	part      string
	dir, file bool
}

// answer asks the bucket. A directory goes before a file: that has an alias then.
func (fs *FS) answer(ctx context.Context, prefix string, q question) (found, error) {
	var file, dir *object
	g, ctx := errgroup.WithContext(ctx)
	if q.file {
		g.Go(func() (err error) {
			file, err = fs.head(ctx, prefix+q.part, false)
			return err
		})
	}
	if q.dir {
		g.Go(func() (err error) {
			dir, err = fs.headDir(ctx, prefix+q.part+"/")
			return err
		})
	}
	err := g.Wait()
	if dir != nil {
		return found{q.part, true, dir}, err
	}
	return found{q.part, false, file}, err
}

// head asks for an object; nil: there is none.
func (fs *FS) head(ctx context.Context, key string, dir bool) (*object, error) {
	h, err := fs.cfg.Client.HeadObject(ctx, &s3.HeadObjectInput{Bucket: &fs.cfg.Bucket, Key: &key})
	if err = fs.failed("look up", key, err); absent(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return fs.objectOf(h, dir), nil
}

// headDir asks for a directory: there is one if a key begins so. The first is its marker, if it
// has one, and that has the attributes.
func (fs *FS) headDir(ctx context.Context, key string) (*object, error) {
	first, err := fs.below(ctx, key, 1)
	if err != nil || len(first) == 0 {
		return nil, err
	}
	if first[0] == key {
		if o, err := fs.head(ctx, key, true); o != nil || err != nil {
			return o, err
		}
	}
	o := fs.unowned(true)
	return &o, nil
}

// below returns the first keys with a prefix.
func (fs *FS) below(ctx context.Context, prefix string, most int) (keys []string, err error) {
	pages := s3.NewListObjectsV2Paginator(fs.cfg.Client, &s3.ListObjectsV2Input{
		Bucket: &fs.cfg.Bucket, Prefix: &prefix, MaxKeys: aws.Int32(int32(min(most, 1000))), EncodingType: types.EncodingTypeUrl,
	})
	for pages.HasMorePages() && len(keys) < most {
		p, err := pages.NextPage(ctx)
		if err != nil {
			return nil, fs.failed("look up", prefix, err)
		}
		for _, o := range p.Contents {
			key, err := decoded(o.Key)
			if err != nil {
				return nil, err
			}
			keys = append(keys, key)
		}
	}
	return keys, nil
}
