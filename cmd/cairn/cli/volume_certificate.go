package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/blockapi/mapd"
	"github.com/cairn-storage/cairn/blockapi/nbdauth"
)

func newVolumeCertificateCommand(g *global) *cobra.Command {
	var o mapd.CertificateRequest
	c := &cobra.Command{
		Use: "certificate DIR", Short: "Exchange AWS credentials for an NBD client certificate",
		Long: `Exchange AWS credentials for an NBD client certificate, and write the files that
QEMU, libnbd and nbd-client expect to DIR: client-cert.pem, client-key.pem and
ca-cert.pem. The private key is generated locally and never sent. An existing key in
DIR is reused.

Credentials and endpoint are resolved as by the AWS CLI, including roles and web
identities. The admin API is not needed.

The certificate always has the current permissions of the credentials, and stops
working when they expire or are revoked.`,
		Example: "  cairn volume certificate /etc/pki/libnbd --server https://cairn.example:9000 --profile db",
		Args:    cobra.ExactArgs(1),
		PreRunE: func(*cobra.Command, []string) error {
			return g.rejectID("this command, which does not use the admin API")
		},
		RunE: func(c *cobra.Command, args []string) error { return runCertificate(c.Context(), g, o, args[0]) },
	}
	c.Flags().StringVar(&o.Server, "server", "", "endpoint of the S3 and EC2 APIs (default $AWS_ENDPOINT_URL, then the profile's)")
	c.Flags().StringVar(&o.Profile, "profile", "", "AWS profile (default as for the AWS CLI)")
	c.Flags().DurationVar(&o.Life, "valid", nbdauth.DefaultLife, "lifetime of the certificate, 15m to 720h")
	return c
}

func runCertificate(ctx context.Context, g *global, o mapd.CertificateRequest, dir string) (err error) {
	if o.Life < nbdauth.MinLife || o.Life > nbdauth.MaxLife {
		return usagef("--valid must be between 15m and 720h, not %v", o.Life)
	}
	var x mapd.IssuedCertificate
	if x.Dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	public, private, err := mapd.ClientKey(filepath.Join(dir, "client-key.pem"))
	if err != nil {
		return err
	}
	if err := o.Issue(ctx, &x, public); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, f := range [][2]string{{"client-key.pem", private}, {"ca-cert.pem", x.Authorities}, {"client-cert.pem", x.Certificate}} {
		if err := replaceSecret(filepath.Join(dir, f[0]), f[1]); err != nil {
			return err
		}
	}
	if g.json {
		return writeJSON(g.out, x)
	}
	return g.printCertificate(&x)
}

// replaceSecret writes a file at once, for its owner alone. One that has the text is left as it is.
func replaceSecret(file, text string) error {
	if old, err := os.ReadFile(file); err == nil && string(old) == text {
		return nil
	}
	f, err := os.CreateTemp(filepath.Dir(file), ".cairn-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // fails once it is renamed
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), file)
}

func (g *global) printCertificate(x *mapd.IssuedCertificate) error {
	lines, err := attachLines("nbds://"+x.NBD+"/VOLUME", x.Dir)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(g.out, "%s holds a certificate for %s, valid until %s. Connect to a volume by ID or name:\n\n  nbdinfo '%s?tls-certificates=%s'\n  %s\n  %s\n",
		x.Dir, x.Principal, x.Expires.Format(time.RFC3339), lines.URI, x.Dir, lines.Disk, lines.VM)
	return err
}
