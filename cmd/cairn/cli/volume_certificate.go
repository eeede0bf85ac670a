package cli

import (
	"cmp"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/blockapi/ec2"
	"github.com/cairn-storage/cairn/blockapi/nbdauth"
	"github.com/cairn-storage/cairn/internal/awsconfig"
	"github.com/cairn-storage/cairn/store"
)

// certificateOptions are the flags of `cairn volume certificate`.
type certificateOptions struct {
	server, profile string
	life            time.Duration
	credentials     aws.CredentialsProvider // nil: as for the AWS CLI
}

func newVolumeCertificateCommand(g *global) *cobra.Command {
	var o certificateOptions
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
		RunE:    func(c *cobra.Command, args []string) error { return runCertificate(c.Context(), g, o, args[0]) },
	}
	c.Flags().StringVar(&o.server, "server", "", "endpoint of the S3 and EC2 APIs (default $AWS_ENDPOINT_URL, then the profile's)")
	c.Flags().StringVar(&o.profile, "profile", "", "AWS profile (default as for the AWS CLI)")
	c.Flags().DurationVar(&o.life, "valid", nbdauth.DefaultLife, "lifetime of the certificate, 15m to 720h")
	return c
}

// issuedCertificate is the answer of CreateClientCertificate, and what --json prints of it.
type issuedCertificate struct {
	Certificate string    `xml:"certificate" json:"-"`
	Authorities string    `xml:"authorities" json:"-"`
	Principal   string    `xml:"principal" json:"principal"`
	Expires     time.Time `xml:"expiration" json:"expires"`
	NBD         string    `xml:"nbdAddress" json:"nbd"`
	Dir         string    `xml:"-" json:"dir"`
}

func runCertificate(ctx context.Context, g *global, o certificateOptions, dir string) (err error) {
	if o.life < nbdauth.MinLife || o.life > nbdauth.MaxLife {
		return usagef("--valid must be between 15m and 720h, not %v", o.life)
	}
	var x issuedCertificate
	if x.Dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	public, private, err := clientKey(filepath.Join(dir, "client-key.pem"))
	if err != nil {
		return err
	}
	if err := o.issue(ctx, &x, public); err != nil {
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
	return x.print(g)
}

// issue has the cluster sign a public key.
func (o *certificateOptions) issue(ctx context.Context, x *issuedCertificate, public []byte) error {
	return o.call(ctx, x, url.Values{
		"Action": {"CreateClientCertificate"}, "PublicKey": {base64.StdEncoding.EncodeToString(public)},
		"DurationSeconds": {strconv.Itoa(int(o.life.Seconds()))},
	})
}

// clientKey returns the key in a file, or a new one if there is no such file: its public half
// in DER, and all of it in PEM. As it stays, a client never reads a key and a certificate that
// do not belong together.
func clientKey(file string) (public []byte, private string, err error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		text, err = newClientKey()
	}
	if err != nil {
		return nil, "", err
	}
	var key any
	if block, _ := pem.Decode(text); block != nil {
		key, _ = x509.ParsePKCS8PrivateKey(block.Bytes) // nil says it
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, "", usagef("%s is not a PKCS #8 key; remove it to generate a new one", file)
	}
	public, err = x509.MarshalPKIXPublicKey(signer.Public())
	return public, string(text), err
}

func newClientKey() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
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

// call sends a signed form to the EC2 API and decodes the answer.
func (o *certificateOptions) call(ctx context.Context, answer any, form url.Values) error {
	ctx, cancel := context.WithTimeout(ctx, signInTime)
	defer cancel()
	options := []func(*config.LoadOptions) error{config.WithSharedConfigProfile(o.profile), config.WithDefaultRegion(devRegion)}
	if o.server != "" { // also for STS, if the profile assumes a role
		if !strings.Contains(o.server, "://") {
			o.server = "http://" + o.server
		}
		options = append(options, config.WithBaseEndpoint(o.server))
	}
	if o.credentials != nil {
		options = append(options, config.WithCredentialsProvider(o.credentials))
	}
	cfg, err := awsconfig.Load(ctx, options...)
	if err != nil {
		return usagef("load the AWS configuration: %w", err)
	}
	if cfg.BaseEndpoint == nil {
		return usagef("the cluster's endpoint is unknown: use --server or set AWS_ENDPOINT_URL")
	}
	r, err := signedForm(ctx, &cfg, form.Encode())
	if err != nil {
		return err
	}
	resp, err := cmp.Or[aws.HTTPClient](cfg.HTTPClient, http.DefaultClient).Do(r)
	if err != nil {
		return store.Errorf(store.KindUnavailable, "get certificate", "%w", err)
	}
	defer resp.Body.Close()
	body := xml.NewDecoder(io.LimitReader(resp.Body, 1<<20))
	if resp.StatusCode == http.StatusOK {
		return body.Decode(answer)
	}
	refusal := struct {
		Message string `xml:"Errors>Error>Message"`
	}{resp.Status}
	_ = body.Decode(&refusal) // else the status is all that is known
	return &saidError{kind: cmp.Or(refusalKinds[resp.StatusCode], store.KindInternal), text: refusal.Message}
}

// refusalKinds say what EC2's statuses mean for the exit code.
var refusalKinds = map[int]store.ErrKind{
	http.StatusUnauthorized: store.KindDenied, http.StatusForbidden: store.KindDenied, http.StatusServiceUnavailable: store.KindUnavailable,
}

func signedForm(ctx context.Context, cfg *aws.Config, form string) (*http.Request, error) {
	credentials, err := cfg.Credentials.Retrieve(ctx)
	if err != nil {
		return nil, &store.Error{Op: "find credentials", Kind: store.KindDenied, Err: err, Hint: "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use --profile"}
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, strings.TrimSuffix(*cfg.BaseEndpoint, "/")+"/", strings.NewReader(form))
	if err != nil {
		return nil, usagef("the cluster's address: %w", err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	sum := sha256.Sum256([]byte(form))
	return r, v4.NewSigner().SignHTTP(ctx, credentials, r, hex.EncodeToString(sum[:]), ec2.Service, cfg.Region, time.Now())
}

func (x *issuedCertificate) print(g *global) error {
	lines, err := attachLines("nbds://"+x.NBD+"/VOLUME", x.Dir)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(g.out, "%s holds a certificate for %s, valid until %s. Connect to a volume by ID or name:\n\n  nbdinfo '%s?tls-certificates=%s'\n  %s\n  %s\n",
		x.Dir, x.Principal, x.Expires.Format(time.RFC3339), lines.URI, x.Dir, lines.Disk, lines.VM)
	return err
}
