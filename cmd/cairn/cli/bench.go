package cli

import "github.com/spf13/cobra"

func newBenchCommand(g *global) *cobra.Command {
	c := group("bench", "Benchmark a running cluster")
	c.Example = "  cairn bench objects\n  cairn bench block\n  cairn bench files\n  cairn bench tree"
	c.AddCommand(newBenchObjectsCommand(g), newBenchSlowCommand(g), newBenchEncryptionCommand(g), newBenchBlockCommand(g), newBenchFilesCommand(g), newBenchTreeCommand(g), newBenchLoopbackCommand(g), newBenchLimitsCommand(g))
	return c
}
