package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/audit/history"
)

type auditOptions struct {
	account, since, until, user, accessKey, name, service, resource string

	errors, changes bool
	limit           int
}

func newAuditCommand(g *global) *cobra.Command {
	var o auditOptions
	c := &cobra.Command{
		Use: "audit", Short: "Search who did what in the last 90 days",
		Long: `Search an account's history of management calls, the newest first. What was done with this
command line, and calls of nobody known, are in that of the account root. With --json the
records are whole, as CloudTrail has them.`,
		Example: `  cairn audit --since 2h --errors
  cairn audit --account acme --user alice --changes
  cairn audit --name DeleteBucket --resource photos --json`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return runAudit(c.Context(), g, &o) },
	}
	f := c.Flags()
	f.StringVar(&o.account, "account", "", "whose history: a name or 12 digits (default root)")
	f.StringVar(&o.since, "since", "", "not before this: 90m, 7d, 2026-12-24 (UTC) or 2026-12-24T18:00:00Z")
	f.StringVar(&o.until, "until", "", "not after this, in the same forms")
	f.StringVar(&o.user, "user", "", "only calls of this user or session; root for the account's own keys")
	f.StringVar(&o.accessKey, "access-key", "", "only calls with this access key")
	f.StringVar(&o.name, "name", "", "only this operation, such as CreateUser")
	f.StringVar(&o.service, "service", "", "only this service, such as s3, iam or cairn")
	f.StringVar(&o.resource, "resource", "", "only calls about this: an ARN, or the name or id at its end")
	f.BoolVar(&o.errors, "errors", false, "only calls that were refused or failed")
	f.BoolVar(&o.changes, "changes", false, "leave out calls that only read")
	f.IntVar(&o.limit, "limit", 50, "how many records at most")
	return c
}

// moment reads a time, or how long ago it was, and returns it as in RFC 3339.
func moment(s string, now time.Time) (string, error) {
	days, inDays := strings.CutSuffix(s, "d")
	if n, err := strconv.ParseUint(days, 10, 16); inDays && err == nil {
		return now.AddDate(0, 0, -int(n)).Format(time.RFC3339), nil
	}
	if ago, err := time.ParseDuration(s); err == nil {
		return now.Add(-ago).Format(time.RFC3339), nil
	}
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if t, err := time.Parse(layout, s); err == nil {
			return t.Format(time.RFC3339), nil
		}
	}
	return "", usagef("%q is no time such as 90m, 7d, 2026-12-24 or 2026-12-24T18:00:00Z", s)
}

func (o *auditOptions) query() (url.Values, error) {
	q := url.Values{
		"account": {o.account}, "user": {o.user}, "access_key": {o.accessKey}, "name": {o.name}, "resource": {o.resource},
		"errors": {strconv.FormatBool(o.errors)}, "changes": {strconv.FormatBool(o.changes)},
	}
	if o.service != "" {
		q.Set("source", audit.Source(strings.TrimSuffix(o.service, ".amazonaws.com")))
	}
	for name, given := range map[string]string{"since": o.since, "until": o.until} {
		if given == "" {
			continue
		}
		t, err := moment(given, time.Now())
		if err != nil {
			return nil, err
		}
		q.Set(name, t)
	}
	if o.limit < 1 {
		return nil, usagef("--limit must be 1 or more")
	}
	return q, nil
}

func runAudit(ctx context.Context, g *global, o *auditOptions) error {
	q, err := o.query()
	if err != nil {
		return err
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	records := []audit.Record{}
	for more := true; more && len(records) < o.limit; {
		var page history.Page
		q.Set("limit", strconv.Itoa(o.limit-len(records)))
		if err := api.get(ctx, "/v1/audit?"+q.Encode(), &page); err != nil {
			return err
		}
		records, more = append(records, page.Records...), page.Next != ""
		q.Set("next", page.Next)
	}
	if g.json {
		return writeJSON(g.out, records)
	}
	return renderRecords(g.out, records)
}

// renderRecords shows nothing as it is: clients have chosen much of it.
func renderRecords(out io.Writer, records []audit.Record) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "TIME\tWHO\tFROM\tSERVICE\tCALL\tRESOURCE\tRESULT")
	for i := range records {
		r := &records[i]
		var resources []string
		for _, res := range r.Resources {
			resources = append(resources, history.ShortName(res.ARN))
		}
		cells := []string{
			r.Time.Format(time.RFC3339), cmp.Or(history.User(r), r.Caller.Account, r.Caller.InvokedBy, "unknown"), r.Address,
			strings.TrimSuffix(r.Source, ".amazonaws.com"), r.Name, strings.Join(resources, ","), cmp.Or(r.ErrorCode, "ok"),
		}
		for i, cell := range cells {
			cells[i] = cmp.Or(plain(cell), "-")
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	return w.Flush()
}
