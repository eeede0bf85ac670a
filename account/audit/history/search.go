package history

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/store"
)

// Retention is how long a record is kept.
const Retention = 90 * 24 * time.Hour

const prefix = 'h'

// keyAt returns the key before all records of a time or earlier.
func keyAt(t time.Time) []byte {
	return binary.BigEndian.AppendUint64([]byte{prefix}, ^uint64(t.UnixNano()))
}

// Row returns the row of an encoded record with an id.
func Row(at time.Time, id string, record []byte) table.Row {
	return table.Row{Key: append(keyAt(at), id[len(id)-8:]...), Value: record}
}

// Filter selects records. Those fields that are not zero must all match.
type Filter struct {
	Since, Until time.Time // both included, in whole seconds

	ID, Name, Source string
	User             string // see [User]
	AccessKey        string
	ResourceType     string
	Resource         string // an ARN, or the name or id at its end
	ReadOnly         *bool
	Failed           bool

	Confined bool // the reader may not learn of other accounts; see [audit.Record.Confine]
	// Open has the numbers of the accounts that a confined reader may learn of nevertheless.
	Open map[string]bool
}

// aboutOpenAccounts reports whether a record is known to name only accounts of [Filter.Open]. That of a
// failed call does not list other accounts' resources.
func (f *Filter) aboutOpenAccounts(r *audit.Record) bool {
	for _, res := range r.Resources {
		if !f.Open[res.Account] {
			return false
		}
	}
	return len(r.Resources) > 0 && r.ErrorCode == ""
}

// User returns the name by which a record's caller is searched for: that of a user or of a
// session, or "root".
func User(r *audit.Record) string {
	switch c := &r.Caller; {
	case c.Type == "Root":
		return "root"
	case c.UserName != "":
		return c.UserName
	default:
		return c.ARN[strings.LastIndexByte(c.ARN, '/')+1:]
	}
}

// ShortName returns the name or id at the end of an ARN.
func ShortName(arn string) string { return arn[strings.LastIndexAny(arn, "/:")+1:] }

func (f *Filter) matches(r *audit.Record) bool {
	is := func(want, have string) bool { return want == "" || want == have }
	resource := func(res audit.Resource) bool {
		return is(f.ResourceType, res.Type) && (is(f.Resource, res.ARN) || f.Resource == ShortName(res.ARN))
	}
	// A call of the admin API that has an AWS action's name is also found by its route and source.
	route := r.AdminRoute()
	name := is(f.Name, r.Name) || f.Name == route
	source := is(f.Source, r.Source) || f.Source == audit.Admin && route != ""
	return is(f.ID, r.ID) && name && source && is(f.User, User(r)) && is(f.AccessKey, r.Caller.AccessKey) &&
		(f.ReadOnly == nil || *f.ReadOnly == r.ReadOnly) && (!f.Failed || r.ErrorCode != "") &&
		(f.ResourceType == "" && f.Resource == "" || slices.ContainsFunc(r.Resources, resource))
}

// needles returns what the JSON of every matching record contains, so that the store sends few others.
func (f *Filter) needles() (needles [][]byte) {
	user := f.User
	if user == "root" { // which the record of a root need not say
		user = ""
	}
	for _, s := range []string{f.ID, f.Name, f.Source, user, f.AccessKey, f.ResourceType, f.Resource} {
		if quoted, _ := json.Marshal(s); s != "" {
			needles = append(needles, quoted[1:])
		}
	}
	if f.ReadOnly != nil {
		needles = append(needles, []byte(`"readOnly":`+strconv.FormatBool(*f.ReadOnly)))
	}
	if f.Failed {
		needles = append(needles, []byte(`"errorCode":`))
	}
	return needles
}

// Page is a part of what a search finds, the newest first.
type Page struct {
	Records []audit.Record `json:"records"`
	// Next, if not empty, is where the search goes on. A page may be short although it has one.
	Next string `json:"next,omitempty"`
}

// maxScans bounds the work for one page: each scan looks at 10,000 records at most.
const maxScans = 20

// Search returns up to limit records of an account that are younger than [Retention], from next
// on. A next that no page has given is [store.KindInvalid].
func Search(ctx context.Context, t *table.Table, account string, f Filter, next string, limit int, now time.Time) (Page, error) {
	r, err := f.span(next, now)
	if err != nil {
		return Page{}, err
	}
	found := Page{Records: []audit.Record{}}
	for scans := 0; r.From != nil && len(found.Records) < limit && scans < maxScans; scans++ {
		r.Limit = max(limit, 100)
		p, err := t.Scan(ctx, account, r)
		if err != nil {
			return Page{}, err
		}
		r.From = p.Next
		for _, row := range p.Rows {
			var record audit.Record
			if err := json.Unmarshal(row.Value, &record); err != nil {
				return Page{}, store.Errorf(store.KindCorrupt, "search audit events", "record %x: %w", row.Key, err)
			}
			if !f.matches(&record) || f.Confined && !f.aboutOpenAccounts(&record) && !record.Confine() {
				continue
			}
			if len(found.Records) == limit {
				r.From = row.Key
				break
			}
			found.Records = append(found.Records, record)
		}
	}
	found.Next = base64.RawURLEncoding.EncodeToString(r.From)
	return found, nil
}

// span returns the rows to look at.
func (f *Filter) span(next string, now time.Time) (table.Range, error) {
	// Times are kept near now, where they have nanoseconds that fit a key.
	oldest, newest := now.Add(-Retention), now.Add(Retention)
	within := func(t time.Time) time.Time {
		return time.Unix(min(max(t.Unix(), oldest.Unix()), newest.Unix()), 0)
	}
	r := table.Range{From: []byte{prefix}, To: keyAt(within(f.Since).Add(-1)), Contains: f.needles()}
	if !f.Until.IsZero() {
		r.From = keyAt(within(f.Until.Add(time.Second)).Add(-1))
	}
	key, err := base64.RawURLEncoding.DecodeString(next)
	if err != nil || next != "" && (len(key) != 17 || key[0] != prefix) {
		return r, store.Errorf(store.KindInvalid, "search audit events", "the pagination token is malformed")
	}
	if bytes.Compare(key, r.From) > 0 {
		r.From = key
	}
	return r, nil
}

// Expire deletes the records that are older than [Retention], also those of accounts that are gone.
func Expire(ctx context.Context, t *table.Table, now time.Time) error {
	accounts, err := t.Partitions(ctx)
	for _, account := range accounts {
		if err := t.Drop(ctx, account, keyAt(now.Add(-Retention)), []byte{prefix + 1}); err != nil {
			return err
		}
	}
	return err
}
