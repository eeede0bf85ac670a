package console

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/server/console/ui"
)

const (
	bulkLanes = 16
	// One submission checks up to checkBatch objects, and changes up to changeBatch, or copies about copyBatch bytes.
	checkBatch  = 5000
	changeBatch = 1000
	copyBatch   = 1 << 30
	// bulkTime bounds one submission, which may have to copy objects of terabytes.
	bulkTime = 24 * time.Hour
)

// errSkipped is the result of a change that leaves its object alone.
var errSkipped = errors.New("skipped")

// bulk is work on many objects of the route's bucket. A first pass checks every object, and only then
// does a second one change them. The browser drives both by submitting the form, which carries the position.
type bulk struct {
	*visit
	keys     []string // of objects and folders; "" is the whole bucket
	versions bool     // it deletes all versions
	copies   bool
	verb     string // in the past tense
	skipping string // why objects are skipped
	resume   string // how to finish after a failure

	check, change func(entry) error
	// missing, if set, decides about a key that has no objects: errSkipped, or the failure.
	missing func(key string) error
	// If they are set, prepare begins each submission, and checkTotal ends its checks.
	prepare    func() error
	checkTotal func(*demand) error
}

// position is how far a [bulk] is.
type position struct {
	Changing               bool
	Key                    int    // the index in keys
	Next, Version          string // the markers of its listing
	Checked, Done, Skipped int64
	Demand                 demand
	Input                  string // the digest of the form for which the checks hold
}

var positionField = ui.Field{Name: "position", Kind: ui.Hidden}

// step returns the step that does the next part of the work.
func (b bulk) step(in *input, command string) step {
	var at position
	err := json.Unmarshal([]byte(decoded(new(in.exact("position")))), &at)
	input := in.digest("position")
	if err != nil || at.Key < 0 || at.Input != input {
		at = position{Input: input}
	}
	summary := func() string {
		return b.verb + " " + ui.Counted(at.Done, "object") + "." + when(at.Skipped > 0, " Skipped "+ui.Count(at.Skipped)+" "+b.skipping+".")
	}
	return step{command: command, summary: summary, timeout: bulkTime, run: func() error {
		in.set("position", "")
		finished, err := b.advance(&at)
		switch {
		case err != nil && !at.Changing:
			return unchanged(err)
		case err != nil:
			return remark{b.verb + " " + ui.Count(at.Done) + " of " + ui.Counted(at.Checked, "object") + ", then one failed. " + cmp.Or(b.resume, "Submit again to finish."), err}
		case finished:
			return nil
		}
		state, _ := json.Marshal(at) // it has only plain fields
		in.set("position", url.QueryEscape(string(state)))
		if !at.Changing {
			return unfinished("Checked " + ui.Counted(at.Checked, "object") + " so far. Nothing is changed until all are checked.")
		}
		return unfinished(b.verb + " " + ui.Counted(at.Done, "object") + " so far, of " + ui.Count(at.Checked) + ". To stop, leave this page.")
	}}
}

// stepWithTrial is [bulk.step] for a command that does not look at each object. It is left out if the
// check fails for a named object, or for one of the first objects of the folders.
func (b bulk) stepWithTrial(in *input, command string) step {
	s := b.step(in, when(command != "" && b.trial() == nil, command))
	s.sweeps = s.command != "" && slices.ContainsFunc(b.keys, func(key string) bool { return key == "" || isFolder(key) })
	return s
}

func (b bulk) trial() error {
	room := maxSpelledOut
	for i := range b.keys {
		at := &position{Key: i}
		l, err := b.page(at, int32(max(room, 1)))
		if err == nil {
			err = b.checkFound(at, l)
		}
		if err != nil {
			return err
		}
		if _, _, err := inLanes(l.entries, b.check); err != nil {
			return err
		}
		room -= len(l.entries)
	}
	return nil
}

func (b bulk) advance(at *position) (finished bool, err error) {
	if b.prepare != nil {
		if err := b.prepare(); err != nil {
			return false, err
		}
	}
	if !at.Changing {
		finished, err = b.pass(at, b.check, &at.Checked, checkBatch)
		if err == nil && b.checkTotal != nil {
			err = b.checkTotal(&at.Demand)
		}
		if err != nil || !finished {
			return false, err
		}
		at.Changing = true
		at.Key = 0
	}
	return b.pass(at, b.changeOne, &at.Done, changeBatch)
}

// changeOne adds the key to a failure, because S3's messages lack it.
func (b bulk) changeOne(e entry) error {
	err := b.change(e)
	if err == nil || err == errSkipped {
		return err
	}
	return remark{"The failure was at " + e.key + ".", err}
}

// pass calls do for the next objects, and counts those for which it succeeds.
func (b bulk) pass(at *position, do func(entry) error, count *int64, room int) (finished bool, err error) {
	copying := b.copies && at.Changing
	var copied int64
	for at.Key < len(b.keys) && room > 0 && copied < copyBatch {
		l, err := b.page(at, cmp.Or(when[int32](copying, bulkLanes), changeBatch))
		if err != nil {
			return false, err
		}
		switch err := b.checkFound(at, l); {
		case err == errSkipped:
			at.Skipped += when[int64](at.Changing, 1)
		case err != nil:
			return false, err
		}
		done, skipped, err := inLanes(l.entries, do)
		*count += done
		at.Skipped += skipped
		if err != nil {
			return false, err
		}
		room -= len(l.entries)
		for _, e := range when(copying, l.entries) {
			copied += e.size
		}
		if l.next == "" {
			at.Key++
		}
		if !b.versions || !at.Changing { // a deleted version cannot be a marker
			at.Next = l.next
			at.Version = l.nextVersion
		}
	}
	return at.Key >= len(b.keys), nil
}

// checkFound calls missing if a page shows that its key has no objects.
func (b bulk) checkFound(at *position, l listing) error {
	if b.missing == nil || at.Next != "" || l.next != "" || len(l.entries) > 0 {
		return nil
	}
	return b.missing(b.keys[at.Key])
}

func (b bulk) page(at *position, limit int32) (listing, error) {
	key := b.keys[at.Key]
	if b.versions {
		return b.visit.versions(key, "", at.Next, at.Version, limit)
	}
	return b.objectsAt(key, at.Next, limit)
}

// objectsAt lists the objects below a folder, or the one object of any other key, if it exists.
func (v *visit) objectsAt(key, token string, limit int32) (listing, error) {
	if key == "" || isFolder(key) {
		return v.currentObjects(v.part("bucket"), key, "", token, limit)
	}
	found, err := object{v, v.part("bucket"), key, ""}.find()
	return listing{entries: found}, err
}

// find returns the object's entry, or none. It lists, because HEAD cannot tell a missing object from a
// denied one to a user who may list only some prefixes.
func (o object) find() ([]entry, error) {
	l, err := o.currentObjects(o.bucket, o.key, "/", "", 1)
	if hasCode(err, "AccessDenied") { // the user may list only whole folders
		if head, denied := o.head(); denied == nil {
			return []entry{{key: o.key, class: string(head.StorageClass), size: aws.ToInt64(head.ContentLength), modified: aws.ToTime(head.LastModified), latest: true}}, nil
		}
	}
	return slices.DeleteFunc(l.entries, func(e entry) bool { return e.key != o.key }), err
}

// inLanes calls do for the entries, side by side, and starts no call after one has failed.
func inLanes(entries []entry, do func(entry) error) (done, skipped int64, err error) {
	var succeeded, left atomic.Int64
	lanes, failed := errgroup.WithContext(context.Background())
	lanes.SetLimit(bulkLanes)
	for _, e := range entries {
		lanes.Go(func() error {
			if failed.Err() != nil {
				return nil
			}
			switch err := do(e); err {
			case nil:
				succeeded.Add(1)
			case errSkipped:
				left.Add(1)
			default:
				return err
			}
			return nil
		})
	}
	err = lanes.Wait()
	return succeeded.Load(), left.Load(), err
}
