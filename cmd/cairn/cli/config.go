package cli

import (
	"crypto/tls"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/node/config"
)

// packageConfig is where the packages put the configuration.
const packageConfig = "/etc/cairn/node.yaml"

// configCheck is the JSON of `cairn config check`.
type configCheck struct {
	OK       bool             `json:"ok"`
	Problems []config.Problem `json:"problems"`
}

func newConfigCommand(g *global) *cobra.Command {
	c := group("config", "Check a node's configuration")
	c.Example = "  cairn config check " + packageConfig
	c.AddCommand(newConfigCheckCommand(g))
	return c
}

func newConfigCheckCommand(g *global) *cobra.Command {
	o := serverOptions{flags: map[string]string{}}
	c := &cobra.Command{
		Use: "check [FILE]", Short: "Report every mistake in a configuration, with its line",
		Long: `Read the file, the environment and the flags as "cairn server" does, and report all
mistakes. Certificates and root keys are read too. Nothing is started or changed. The
exit code is 2 if the node would not start.

Without FILE or --config, the file is ` + packageConfig + ` if that exists.`,
		Example: "  cairn config check node.yaml && systemctl restart cairn", Args: cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				o.file = args[0]
			} else if _, err := os.Stat(packageConfig); o.file == "" && !os.IsNotExist(err) {
				o.file = packageConfig
			}
			return runConfigCheck(g, &o)
		},
	}
	o.bind(c)
	return c
}

func runConfigCheck(g *global, o *serverOptions) error {
	src := o.source()
	src.Verify = unreadableFiles
	_, problems := config.Check(src)
	result := configCheck{OK: problems.Err() == nil, Problems: append(config.Problems{}, problems...)}
	var text textBuffer
	for _, p := range problems {
		fmt.Fprintln(&text, p.Error())
	}
	if result.OK {
		text.WriteString("The configuration is valid.\n")
	}
	if err := writeEither(g, result, text.String()); err != nil || result.OK {
		return err
	}
	return cmderr.Exit(exitUsage)
}

// unreadableFiles reports the certificates and keys that a start would fail to load.
func unreadableFiles(cfg *config.Config) (problems config.Problems) {
	report := func(setting string, err error) {
		if err != nil {
			problems = append(problems, config.Problem{Setting: setting, Message: setting + ": " + err.Error()})
		}
	}
	for _, pair := range [][3]string{{"s3_tls", cfg.S3TLS.Cert, cfg.S3TLS.Key}, {"nbd_tls", cfg.NBDTLS.Cert, cfg.NBDTLS.Key}, {"admin_tls", cfg.AdminTLS.Cert, cfg.AdminTLS.Key}} {
		if pair[1] != "" && pair[2] != "" {
			_, err := tls.LoadX509KeyPair(pair[1], pair[2])
			report(pair[0], err)
		}
	}
	_, err := rootKeysOf(cfg.Encryption)
	report("encryption", err)
	return problems
}
