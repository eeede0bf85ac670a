package alarm

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"iter"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/store"
)

// Config is what a book needs.
type Config struct {
	Store   store.Store
	Metrics *metric.DB
	Targets Targets
	Region  string
	Now     func() time.Time
	Logger  *slog.Logger
	// Messages counts by the label result: delivered, failed (and tried again) or dropped.
	Messages *prometheus.CounterVec
}

// Book has the alarms of all accounts, which it knows by their canonical ids.
type Book struct {
	cfg  Config
	rows *table.Table
	wake chan struct{} // has room for one

	mu  sync.Mutex
	due map[queue]bool // those that may have something to send
}

// Open returns the alarms of a cluster. It does no I/O.
func Open(cfg Config) *Book {
	return &Book{cfg: cfg, rows: table.Open(cfg.Store, "alarms"), wake: make(chan struct{}, 1), due: map[queue]bool{}}
}

// ledger counts an account's rows.
type ledger struct {
	Changes uint64         // so that it differs after each
	Alarms  int            `json:",omitempty"`
	Events  uint64         `json:",omitempty"` // the number of the last
	Queued  map[string]int `json:",omitempty"` // messages, by target
}

var ledgerKey = []byte{'l'}

func alarmKey(name string) []byte { return []byte("a" + name) }
func eventKey(n uint64) []byte    { return binary.BigEndian.AppendUint64([]byte{'h'}, n) }

const format = 1

func encode(v any) []byte { return append([]byte{format}, toJSON(v)...) }

func toJSON(v any) string {
	b, _ := json.Marshal(v) // its numbers are finite, and its times of these centuries
	return string(b)
}

// decode returns nil for a row that is absent.
func decode[T any](row []byte, err error) (*T, error) {
	const op = "read alarms"
	if row == nil || err != nil {
		return nil, err
	}
	if row[0] != format {
		return nil, &store.Error{Op: op, Kind: store.KindUnknownFormat, Hint: "they were written by a newer version; upgrade this node"}
	}
	v := new(T)
	if err := json.Unmarshal(row[1:], v); err != nil {
		return nil, &store.Error{Op: op, Kind: store.KindCorrupt, Err: err}
	}
	return v, nil
}

// ledger returns an account's, and its row.
func (b *Book) ledger(ctx context.Context, owner string) (*ledger, []byte, error) {
	row, err := b.rows.Get(ctx, owner, ledgerKey)
	l, err := decode[ledger](row, err)
	if l == nil {
		l = &ledger{}
	}
	if l.Queued == nil {
		l.Queued = map[string]int{}
	}
	return l, row, err
}

// Get returns an alarm, or nil if the account has none of that name.
func (b *Book) Get(ctx context.Context, owner, name string) (*Alarm, error) {
	return decode[Alarm](b.rows.Get(ctx, owner, alarmKey(name)))
}

// All yields the alarms of an account whose names have a prefix and are not below from, by name.
// An error is the last that it yields.
func (b *Book) All(ctx context.Context, owner, prefix, from string) iter.Seq2[*Alarm, error] {
	r := table.Range{From: alarmKey(max(prefix, from)), To: table.PrefixEnd(alarmKey(prefix))}
	return func(yield func(*Alarm, error) bool) {
		for row, err := range b.rows.All(ctx, owner, r) {
			if a, err := decode[Alarm](row.Value, err); !yield(a, err) || err != nil {
				return
			}
		}
	}
}

// Owners returns the accounts of which anything is kept.
func (b *Book) Owners(ctx context.Context) ([]string, error) { return b.rows.Partitions(ctx) }

// Forget deletes all of an account.
func (b *Book) Forget(ctx context.Context, owner string) error {
	return b.rows.Drop(ctx, owner, nil, nil)
}

// Busy reports whether any account has alarms, or messages that wait.
func (b *Book) Busy(ctx context.Context) (bool, error) {
	owners, err := b.Owners(ctx)
	for _, owner := range owners {
		if l, _, err := b.ledger(ctx, owner); err != nil || l.Alarms+len(l.Queued) > 0 {
			return err == nil, err
		}
	}
	return false, err
}
