package cli

import (
	"bytes"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newBucketSignerCommand(g *global) *cobra.Command {
	c := group("signer", "Manage the public keys that verify CloudFront-style signed URLs")
	c.Example = "  cairn bucket signer create media public.pem"
	c.AddCommand(newSignerAddCommand(g), newSignerRemoveCommand(g))
	c.AddCommand(signerListing.listCommand(g, "BUCKET", "List the signers of a bucket", "cairn bucket signer list media"))
	c.AddCommand(signerListing.showCommand(g, "BUCKET KEY-PAIR-ID", "Show a signer", "cairn bucket signer show media K2JCJMDEHXQW5F"))
	return c
}

func newSignerAddCommand(g *global) *cobra.Command {
	var prefix string
	c := &cobra.Command{
		Use: "create BUCKET PUBLIC-KEY-FILE", Short: "Accept signed URLs from a key pair for reading a bucket",
		Long: `Accept URLs signed with a key pair for reading a bucket's objects, and print the
Key-Pair-Id that the URLs must contain. The file must be a PEM public key, either
RSA or ECDSA P-256.`,
		Example: "  cairn bucket signer create media public.pem --prefix videos/", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			key, err := os.ReadFile(args[1])
			if err != nil {
				return err
			}
			if bytes.Contains(key, []byte("PRIVATE KEY")) {
				return usagef("%s contains a private key, which should stay with you; extract the public key with `openssl pkey -in %[1]s -pubout`", args[1])
			}
			api, err := g.client()
			if err != nil {
				return err
			}
			s, err := api.CreateSigner(c.Context(), args[0], client.CreateSignerRequest{PublicKey: string(key), Prefix: prefix})
			if err != nil {
				return err
			}
			return g.result(s, s.ID)
		},
	}
	c.Flags().StringVar(&prefix, "prefix", "", "allow only object keys with this prefix (default the whole bucket)")
	return c
}

var signerListing = listing[client.Signer]{
	fetch: func(q query) ([]client.Signer, error) { return q.api.ListSigners(q.ctx, q.arg(0)) },
	names: func(x *client.Signer) []string { return []string{x.ID} },
	heads: "KEY-PAIR-ID\tKIND\tPREFIX",
	row: func(s *client.Signer) string {
		return fmt.Sprintf("%s\t%s\t%q", s.ID, s.Kind, s.Prefix)
	},
}

func newSignerRemoveCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "delete BUCKET KEY-PAIR-ID", Short: "Delete a signer and invalidate all URLs that it signed",
		Example: "  cairn bucket signer delete media K2JCJMDEHXQW5F", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			return g.remove("signer "+args[1], func(api *cluster) error { return api.DeleteSigner(c.Context(), args[0], args[1]) })
		},
	}
}
