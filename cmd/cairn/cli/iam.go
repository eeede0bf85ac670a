package cli

import "github.com/spf13/cobra"

func newIAMCommand(g *global) *cobra.Command {
	c := group("iam", "Manage root credentials and analyze access")
	c.Example = "  cairn iam key create alice\n  cairn iam analyze"
	key := group("key", "Manage access keys")
	key.Example = "  cairn iam key create alice"
	key.AddCommand(newKeyAddCommand(g), newKeyRemoveCommand(g))
	mfa := group("mfa", "Manage MFA devices")
	mfa.Example = "  cairn iam mfa create alice"
	mfa.AddCommand(newMFAAddCommand(g), newMFARemoveCommand(g))
	c.AddCommand(key, mfa, newAnalyzeCommand(g), newExplainCommand(g))
	key.AddCommand(accessKeyListing.listCommand(g, "[ACCOUNT]", "List the access keys of one account or of all accounts", "cairn iam key list alice"))
	key.AddCommand(accessKeyListing.showCommand(g, "ACCESS-KEY", "Show an access key's owner, state and last use", "cairn iam key show AKIA…"))
	return c
}
