package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/chaos/contention"
)

// streams are where a command reads and writes.
type streams struct {
	in       io.Reader
	out, err io.Writer
}

// global are the flags that all commands share.
type global struct {
	streams
	args        []string // of the command line
	json        bool
	admin       string
	adminSource string          // where the admin address came from, once a command has looked it up
	interrupted context.Context // ends at a signal; may be nil
}

// Main runs the command line and returns the exit code.
func Main(args []string, in io.Reader, out, errw io.Writer) int {
	contention.RunIfWorker()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process at once
	g := &global{streams: streams{in, out, errw}, args: args, interrupted: ctx}
	root := newRootCommand(g)
	preferNameToVerb(root, args)
	suggestHelpTopics(root)
	root.SetArgs(args)
	root.SetIn(in)
	root.SetOut(out)
	root.SetErr(errw)
	c, err := root.ExecuteContextC(ctx)
	code := exitCode(err)
	if err != nil && !isSilent(err) {
		fmt.Fprintf(g.err, "cairn: %s%s\n", errorText(err), didYouMean(commandsForArgument(c, code)))
		if isUnreachable(err) {
			fmt.Fprintf(g.err, "cairn: the address came from %s; select another cluster with --admin or CAIRN_ADMIN\n", g.adminSource)
		}
	}
	return code
}

func newRootCommand(g *global) *cobra.Command {
	root := &cobra.Command{
		Use:   "cairn",
		Short: "Object, block and file storage that survives the loss of a zone",
		Long: `Cairn stores S3 objects, block volumes and shared filesystems on nodes in several
zones. Metadata is replicated with Raft and data is erasure-coded. With enough
nodes, both survive the loss of one zone and one more node.

Start with "cairn dev", which runs six nodes in three zones in one process.`,
		Example:       "  cairn dev\n  cairn status",
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          cobra.NoArgs,
	}
	printVersion := root.Flags().Bool("version", false, "print the version")
	root.RunE = func(c *cobra.Command, _ []string) error {
		if *printVersion {
			return runVersion(g)
		}
		return c.Help()
	}
	root.CompletionOptions.HiddenDefaultCmd = false
	root.PersistentFlags().BoolVar(&g.json, "json", false, "print the result as JSON")
	root.PersistentFlags().StringVar(&g.admin, "admin", "", "address of the admin API, a saved context, or a running node's directory; with ID=ADDRESS, the cluster must have that ID (default $CAIRN_ADMIN, ./cairn-data, the current context, /var/lib/cairn)")
	root.AddCommand(
		newDevCommand(g), newServerCommand(g), newJoinCommand(g), newConfigCommand(g),
		newStatusCommand(g), newDoctorCommand(g), newScrubCommand(g), newPlanCommand(g), newApplyCommand(g), newDurabilityCommand(g), newSimulateCommand(g),
		newNodeCommand(g), newDiskCommand(g), newZoneCommand(g), newVolumeCommand(g), newFSCommand(g), newMountCommand(g), newUmountCommand(g),
		newCSICommand(g),
		newBucketCommand(g), newMigrateCommand(g),
		newLoginCommand(g), newLogoutCommand(g), newContextCommand(g), newCACommand(g), newMetricsCommand(g),
		newKeyCommand(g), newTargetCommand(g), newAuditCommand(g), newAccountCommand(g), newIAMCommand(g), newBenchCommand(g), newChaosCommand(g),
		newMetadataCommand(g), newUpgradeCommand(g), newOffsiteCommand(g), newBackupCommand(g), newRestoreCommand(g), newRecoverCommand(g),
		newReadyCommand(g), newProbeCommand(g), newOperatorCommand(g), newManCommand(),
		newTopCommand(g), newJobsCommand(g), newTraceCommand(g), newSupportBundleCommand(g),
		newVersionCommand(g),
		newExitCodesTopic(),
	)
	applyConventions(g, root)
	wrapDurations(root)
	return root
}
