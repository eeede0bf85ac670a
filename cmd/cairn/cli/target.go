package cli

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/cmderr"
)

func newTargetCommand(g *global) *cobra.Command {
	c := group("target", "Manage destinations for S3 events and replication")
	c.Example = "  cairn target create thumbnails webhook https://example.com/s3-events && cairn target test thumbnails"
	c.PersistentFlags().String("account", "", "account whose buckets may use the target (default root; for list, all)")
	c.AddCommand(newTargetAddCommand(g), newTargetTestCommand(g), newTargetRemoveCommand(g))
	c.AddCommand(targetListing.listCommand(g, "", "List targets, without their secrets", "cairn target list"))
	c.AddCommand(targetListing.showCommand(g, "NAME", "Show a target, without its secrets", "cairn target show thumbnails"))
	return c
}

func newTargetAddCommand(g *global) *cobra.Command {
	var secrets, ca string
	var req client.CreateTargetRequest
	c := &cobra.Command{
		Use: "create NAME KIND [URL]", Short: "Create a target",
		Long: `Create a target. These are the kinds of target, with their URL formats and secrets:

  webhook      https://HOST/PATH                                token, hmac_key, user, password
  sqs          https://HOST/ACCOUNT/QUEUE[?region=]             access_key, secret_key, session_token
  sns          https://HOST?topic=ARN[&region=]                 access_key, secret_key, session_token
  eventbridge  https://HOST[?bus=&source=&region=]              access_key, secret_key, session_token
  kafka        kafka[s]://HOST/TOPIC[?brokers=&sasl=]           user, password
  nats         nats[s]://HOST/SUBJECT[?jetstream=true]          user, password, token
  amqp         amqp[s]://HOST[/VHOST]?routing_key=[&exchange=]  user, password
  redis        redis[s]://HOST[/DB]?key=[&type=stream|list]     user, password
  mqtt         mqtt[s]://HOST/TOPIC                             user, password
  s3           https://HOST[?region=]                           access_key, secret_key, session_token

Put secrets in a file as NAME=VALUE lines. If the URL itself is secret, put it there as
url=. Non-public addresses must be allowed by the egress_allow setting.`,
		Example: `  cairn target create thumbnails webhook https://example.com/s3-events
  cairn target create orders kafka kafkas://kafka.example.com/orders --secrets kafka.secrets --account alice`,
		Args: cobra.RangeArgs(2, 3),
		RunE: func(c *cobra.Command, args []string) error {
			req.Name, req.Kind, req.URL = args[0], args[1], strings.Join(args[2:], "")
			if err := readTargetFiles(&req, g.in, secrets, ca); err != nil {
				return err
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			t, err := api.CreateTarget(c.Context(), inAccount(c), req)
			if err != nil {
				return err
			}
			return g.resultf(t, "%s of %s: %s at %s", t.Name, t.Account, t.Kind, t.Address)
		},
	}
	c.Flags().StringVar(&secrets, "secrets", "", "file of NAME=VALUE secrets; - reads standard input (default none)")
	c.Flags().StringVar(&ca, "ca", "", "PEM file of CA certificates to trust (default the system's)")
	c.Flags().BoolVar(&req.Replace, "replace", false, "replace an existing target, keeping its pending deliveries")
	return c
}

// maxSecrets bounds a file of secrets, in bytes.
const maxSecrets = 16 << 10

// readTargetFiles completes a spec from the files that are named.
func readTargetFiles(s *client.CreateTargetRequest, stdin io.Reader, secrets, ca string) (err error) {
	var b []byte
	if ca != "" {
		if b, err = os.ReadFile(ca); err != nil {
			return cmderr.Usage(err)
		}
		s.CA = string(b)
	}
	switch secrets {
	case "":
		return nil
	case "-":
		b, err = io.ReadAll(io.LimitReader(stdin, maxSecrets+1))
	default:
		b, err = os.ReadFile(secrets)
	}
	if err != nil {
		return cmderr.Usage(err)
	}
	if len(b) > maxSecrets {
		return usagef("the secrets file is larger than %d bytes; is it the right file?", maxSecrets)
	}
	return parseSecrets(s, string(b))
}

func parseSecrets(s *client.CreateTargetRequest, text string) error {
	s.Secrets = map[string]string{}
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		name, value, ok := strings.Cut(line, "=")
		switch name, value = strings.TrimSpace(name), strings.TrimSpace(value); {
		case !ok:
			return usagef("line %d of the secrets is not NAME=VALUE", i+1)
		case name != "url":
			s.Secrets[name] = value
		case s.URL != "":
			return usagef("the URL is given twice")
		default:
			s.URL = value
		}
	}
	return nil
}

var targetListing = listing[client.Target]{
	fetch: func(q query) ([]client.Target, error) { return q.api.ListTargets(q.ctx, q.account) },
	names: func(x *client.Target) []string { return []string{x.Name} },
	heads: "TARGET\tACCOUNT\tKIND\tADDRESS\tSECRETS",
	row: func(t *client.Target) string {
		return fmt.Sprintf("%s\t%s\t%s\t%s\t%s", t.Name, orDash(t.Account), t.Kind, t.Address, orDash(strings.Join(t.Secrets, " ")))
	},
}

func newTargetTestCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "test NAME", Short: "Test a target from the node that receives the request",
		Long: `Test a target from the node that receives the request. An event target is sent an
s3:TestEvent.`,
		Example: "  cairn target test thumbnails", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.act(args[0]+" works", func(api *cluster) error { return api.TestTarget(c.Context(), inAccount(c), args[0]) })
		},
	}
}

func newTargetRemoveCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "delete NAME", Short: "Delete a target",
		Long:    `Remove a target. Buckets that still refer to it treat it as unreachable.`,
		Example: "  cairn target delete thumbnails", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			if err := api.DeleteTarget(c.Context(), inAccount(c), args[0]); err != nil || !g.json {
				return err
			}
			return writeJSON(g.out, okResult)
		}),
	}
}
