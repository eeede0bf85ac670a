package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/cmderr"
)

func newAnalyzeCommand(g *global) *cobra.Command {
	var account string
	c := &cobra.Command{
		Use: "analyze [ARN]", Short: "Find resources that are accessible from outside their account",
		Long: `List the buckets, volume snapshots, filesystems, KMS keys and roles that can be
accessed from outside their account, with the policy statement, ACL, share or grant
that allows it.

The exit code is 1 if there is any such access, and 0 if there is none or a setting
blocks it.`,
		Example: "  cairn iam analyze\n  cairn iam analyze --account alice\n  cairn iam analyze s3://photos",
		Args:    cobra.MaximumNArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			r, err := api.AnalyzeAccess(c.Context(), account, resourceArg(strings.Join(args, "")))
			if err != nil {
				return err
			}
			if g.json {
				err = writeJSON(g.out, r)
			} else {
				printFindings(g.out, r)
			}
			if err == nil && slices.ContainsFunc(r.Findings, func(f client.AccessFinding) bool { return f.BlockedBy == "" }) {
				return cmderr.Exit(exitFailed)
			}
			return err
		}),
	}
	c.Flags().StringVar(&account, "account", "", "account name or ID to analyze (default all)")
	return c
}

func printFindings(w io.Writer, r *client.AccessReport) {
	for i, f := range r.Findings {
		if i == 0 || r.Findings[i-1].Resource != f.Resource {
			fmt.Fprintf(w, "%s (account %s)\n", f.Resource, f.Account)
		}
		who := f.Principal
		switch {
		case f.Public:
			who = "PUBLIC"
		case who == "*":
			who = "anyone who meets the conditions"
		}
		fmt.Fprintf(w, "  %s, by %s\n", plain(who), plain(f.Via))
		detail := func(name, between string, values ...string) {
			if text := strings.Join(values, between); text != "" {
				fmt.Fprintf(w, "    %-8s%s\n", name, plain(text))
			}
		}
		detail("may", ", ", f.Actions...)
		detail("on", ", ", f.Resources...)
		detail("if", "; ", f.Conditions...)
		detail("unless", ", ", f.Denies...)
		detail("blocked", "", f.BlockedBy)
	}
	for _, c := range r.Caveats {
		fmt.Fprintf(w, "note: %s: %s\n", c.Resource, c.Text)
	}
	fmt.Fprintf(w, "resources examined: %d, findings: %d\n", r.Examined, len(r.Findings))
}

func newExplainCommand(g *global) *cobra.Command {
	var q client.AccessQuery
	var keys []string
	c := &cobra.Command{
		Use: "explain --as ARN ACTION RESOURCE", Short: "Explain why a request would be allowed or denied",
		Long: `Evaluate a request statement by statement, without executing it.

The caller is the ARN of a user, role or role session; the ARN, name or ID of an
account, for its root user; a service principal; or "anonymous". The request is
assumed to be made now, over TLS and with no source address. Use --key to set these
and any other condition keys. RESOURCE is an ARN or s3://BUCKET[/KEY].

The exit code is 0 if the request would be allowed, and 6 if it would be denied.`,
		Example: `  cairn iam explain --as arn:aws:iam::123456789012:user/ann s3:GetObject arn:aws:s3:::photos/cat.jpg
  cairn iam explain --as anonymous s3:ListBucket arn:aws:s3:::photos --key aws:SourceIp=10.0.0.7 --key s3:prefix=pub/`,
		Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			if q.Action, q.Resource, q.ConditionKeys = args[0], resourceArg(args[1]), map[string][]string{}; q.Principal == "" {
				return usagef("--as is required: specify the caller")
			}
			for _, k := range keys {
				name, value, ok := strings.Cut(k, "=")
				if !ok || !strings.Contains(name, ":") {
					return usagef("--key %q is not SERVICE:NAME=VALUE", k)
				}
				q.ConditionKeys[name] = append(q.ConditionKeys[name], value)
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			e, err := api.ExplainAccess(c.Context(), q)
			if err != nil {
				return err
			}
			if g.json {
				err = writeJSON(g.out, e)
			} else {
				printExplanation(g.out, e)
			}
			if err == nil && !e.Allowed {
				return cmderr.Exit(exitDenied)
			}
			return err
		},
	}
	c.Flags().StringVar(&q.Principal, "as", "", "caller: an ARN, an account, a service or anonymous (required)")
	c.Flags().StringArrayVar(&keys, "key", nil, "condition key as NAME=VALUE; repeatable (default none)")
	return c
}

func printExplanation(w io.Writer, e *client.AccessExplanation) {
	verdict := "denied"
	if e.Allowed {
		verdict = "allowed"
	}
	fmt.Fprintf(w, "%s: %s\n", verdict, plain(e.Reason))
	if len(e.DependsOn) > 0 {
		fmt.Fprintf(w, "note: The result depends on %s. Pass the request's values with --key.\n", plain(strings.Join(e.DependsOn, ", ")))
	}
	for _, note := range e.Notes {
		fmt.Fprintln(w, "note:", note)
	}
	for _, p := range e.Policies {
		fmt.Fprintf(w, "\n%s %s\n", p.Kind, plain(p.Name))
		printTable(w, func(tw *tabwriter.Writer) {
			for _, s := range p.Statements {
				mark := " "
				if s.Applies {
					mark = "*"
				}
				fmt.Fprintf(tw, "%s %d\t%s\t%s\t%s\n", mark, s.Number, plain(s.Sid), s.Effect, plain(s.Reason))
			}
		})
	}
}
