package cloudtrail

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/audit/history"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/store"
)

// Rations of the history at each gateway. A record has about 1 KiB; in 90 days that of strangers
// comes to 1 GiB, and that of an account to 30 GiB.
var (
	ofStrangers = history.Ration{PerSecond: 128, Burst: 256 << 10}
	ofAccounts  = history.Ration{PerSecond: 4 << 10, Burst: 32 << 20}
)

// Watches implements [audit.Recorder].
func (s *Service) Watches(canonicalID string) bool { return s.trails.Watches(canonicalID) }

// Record implements [audit.Recorder]. What concerns no account goes to the account root.
func (s *Service) Record(ctx context.Context, c *audit.Call) {
	if c.Data && !s.watched(c) {
		return
	}
	now := s.cfg.Now()
	records := c.Records(s.cfg.Region, now)
	key, ration := rationOf(c, &records[0])
	change, inHistory, omitted := !c.Data && key == "", !c.Data, 0
	if key != "" {
		if omitted, inHistory = s.rations.Admit(key, ration, now); !inHistory {
			s.metrics.omitted.Inc()
		}
	}
	if !inHistory && ration == ofStrangers {
		return
	}
	records[0].Omitted = omitted
	var accounts []string
	late := false
	for i := range records {
		r := &records[i]
		if r.Recipient == "" {
			r.Recipient = s.clusterAccount(ctx)
		}
		rows := s.rowsOf(ctx, r, now, inHistory)
		switch {
		case len(rows) == 0:
		case r.Recipient == "" || !s.writer.Add(r.Recipient, rows, change):
			s.metrics.lost.Inc()
			late = true
		default:
			s.metrics.kept.Inc()
			if accounts = append(accounts, r.Recipient); key != "" && inHistory {
				s.rations.Spend(key, len(rows[0].Value))
			}
		}
	}
	if change && (!s.writer.Sync(accounts...) || late) {
		s.metrics.late.Inc()
		s.cfg.Logger.Warn("a change was acknowledged before its audit record was durable", "event", records[0].ID,
			"source", records[0].Source, "name", records[0].Name, "caller", records[0].Caller.ARN, "request", c.RequestID)
	}
}

// watched reports whether one of the accounts of a call has trails.
func (s *Service) watched(c *audit.Call) bool {
	return c.Who != nil && s.Watches(c.Who.CanonicalID) ||
		slices.ContainsFunc(c.Resources, func(r audit.Resource) bool { return len(s.trails.Of(r.Account)) > 0 })
}

// rationOf returns no key for what needs no ration: changes, and what is not for the history.
func rationOf(c *audit.Call, r *audit.Record) (key string, _ history.Ration) {
	switch {
	case c.Data, !c.ReadOnly && c.ErrorCode == "":
		return "", history.Ration{}
	case r.Caller.Type == audit.Unknown:
		return "strangers", ofStrangers
	case c.ErrorCode != "":
		return "refusals " + r.Caller.Account, ofAccounts
	}
	return "reads " + r.Caller.Account, ofAccounts
}

// rowsOf returns those for the history, if it is to have the record, and for the trails that take it.
func (s *Service) rowsOf(ctx context.Context, r *audit.Record, now time.Time, inHistory bool) (rows []table.Row) {
	if inHistory {
		rows = append(rows, history.Row(now, r.ID, encodeRecord(r)))
	}
	var delivered []byte
	trails := s.trails.Of(r.Recipient)
	for i := range trails {
		if !trails[i].Takes(r, now) {
			continue
		}
		if delivered == nil {
			delivered = encodeRecord(s.forTrails(ctx, *r))
		}
		rows = append(rows, trails[i].Row(r, now, delivered))
	}
	return rows
}

// forTrails takes other accounts' names out of the root account's records of the admin API, because
// reading a trail's bucket needs only the actions of S3.
func (s *Service) forTrails(ctx context.Context, r audit.Record) *audit.Record {
	if !r.MayNameOthers() {
		return &r
	}
	if root := s.clusterAccount(ctx); root == "" || root == r.Recipient {
		r.Confine()
	}
	return &r
}

func encodeRecord(r *audit.Record) []byte {
	encoded, _ := json.Marshal(r) // all its parts are text or JSON already
	return encoded
}

// clusterAccount returns the number of the account root; "" if the cluster has none yet.
func (s *Service) clusterAccount(ctx context.Context) string {
	if id := s.cluster.Load(); id != nil {
		return *id
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	n, err := s.cfg.Store.Lookup(ctx, store.NameAccount, iam.RootAccount)
	if err != nil {
		return ""
	}
	id := iam.AccountID(n.Owner)
	s.cluster.Store(&id)
	return id
}
