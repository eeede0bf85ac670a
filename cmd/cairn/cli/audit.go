package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/audit/history"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/units"
)

type auditOptions struct {
	client.AuditQuery
	since, until, service string
	limit                 int
}

func newAuditCommand(g *global) *cobra.Command {
	var o auditOptions
	c := &cobra.Command{
		Use: "audit", Short: "Search the management calls of the last 90 days",
		Long: `Search an account's audit log of management calls, newest first. Calls made with
this CLI and calls from unidentified callers are logged in the root account. With
--json, the command prints complete CloudTrail records.`,
		Example: `  cairn audit --since 2h --errors
  cairn audit --account acme --user alice --changes
  cairn audit --name DeleteBucket --resource photos --json`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return runAudit(c.Context(), g, &o) },
	}
	f := c.Flags()
	f.StringVar(&o.Account, "account", "", "account name or 12-digit ID (default root)")
	f.StringVar(&o.since, "since", "", "earliest time: an age (90m, 7d), a UTC date or an RFC 3339 time (default no limit)")
	f.StringVar(&o.until, "until", "", "latest time, in the same formats (default now)")
	f.StringVar(&o.User, "user", "", "user or session name; root for the account's own keys (default all)")
	f.StringVar(&o.AccessKey, "access-key", "", "access key that signed the call (default all)")
	f.StringVar(&o.Name, "name", "", "operation, such as CreateUser (default all)")
	f.StringVar(&o.service, "service", "", "service, such as s3, iam or cairn (default all)")
	f.StringVar(&o.Resource, "resource", "", "resource ARN, the name or ID at its end, or s3://BUCKET (default all)")
	f.BoolVar(&o.ErrorsOnly, "errors", false, "show only denied and failed calls")
	f.BoolVar(&o.ChangesOnly, "changes", false, "omit read-only calls")
	f.IntVar(&o.limit, "limit", 50, "maximum number of records")
	return c
}

// moment reads a time, or how long ago it was.
func moment(s string, now time.Time) (time.Time, error) {
	if ago, err := units.ParseDuration(s); err == nil {
		return now.Add(-ago), nil
	}
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if t, err := time.Parse(layout, s); err == nil {
			return t, nil
		}
	}
	return time.Time{}, usagef("%q is not a time; use an age such as 90m or 7d, a date (YYYY-MM-DD) or an RFC 3339 time", s)
}

func (o *auditOptions) query() (q client.AuditQuery, err error) {
	q = o.AuditQuery
	q.Resource = resourceArg(q.Resource)
	if o.service != "" {
		q.Source = audit.Source(strings.TrimSuffix(o.service, ".amazonaws.com"))
	}
	for bound, given := range map[*time.Time]string{&q.Since: o.since, &q.Until: o.until} {
		if given == "" {
			continue
		}
		t, err := moment(given, time.Now())
		if err != nil {
			return q, err
		}
		*bound = t.Truncate(time.Second)
	}
	if o.limit < 1 {
		return q, usagef("--limit must be 1 or more")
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
	records := []client.AuditRecord{}
	for more := true; more && len(records) < o.limit; {
		q.Limit = o.limit - len(records)
		page, err := api.SearchAudit(ctx, q)
		if err != nil {
			return err
		}
		records, more = append(records, page.Records...), page.Next != ""
		q.Next = page.Next
	}
	if g.json {
		return writeJSON(g.out, records)
	}
	return renderRecords(g.out, records)
}

// renderRecords shows nothing as it is: clients have chosen much of it.
func renderRecords(out io.Writer, records []client.AuditRecord) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "TIME\tCALLER\tFROM\tSERVICE\tCALL\tRESOURCE\tRESULT")
	for i := range records {
		r := &records[i]
		var resources []string
		for _, res := range r.Resources {
			resources = append(resources, history.ShortName(res.ARN))
		}
		cells := []string{
			r.Time.Format(time.RFC3339), cmp.Or(callerName(&r.Caller), r.Caller.Account, r.Caller.InvokedBy, "unknown"), r.Address,
			strings.TrimSuffix(r.Source, ".amazonaws.com"), r.Name, strings.Join(resources, ","), cmp.Or(r.ErrorCode, "ok"),
		}
		for i, cell := range cells {
			cells[i] = cmp.Or(plain(cell), "-")
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	return w.Flush()
}

// callerName returns the name that --user matches: root, a user or a session.
func callerName(c *client.AuditCaller) string {
	if c.Type == "Root" {
		return "root"
	}
	return cmp.Or(c.UserName, c.ARN[strings.LastIndexByte(c.ARN, '/')+1:])
}
