package mapd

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
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/blockapi/ec2"
	"github.com/cairn-storage/cairn/internal/awsconfig"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/store"
)

// CertificateRequest says where to get a client certificate, and with what.
type CertificateRequest struct {
	Server, Profile string
	Life            time.Duration
	credentials     aws.CredentialsProvider // nil: as for the AWS CLI
}

// IssuedCertificate is the answer of CreateClientCertificate, and what --json prints of it.
type IssuedCertificate struct {
	Certificate string    `xml:"certificate" json:"-"`
	Authorities string    `xml:"authorities" json:"-"`
	Principal   string    `xml:"principal" json:"principal"`
	Expires     time.Time `xml:"expiration" json:"expires"`
	NBD         string    `xml:"nbdAddress" json:"nbd"`
	Dir         string    `xml:"-" json:"dir"`
}

// Issue has the cluster sign a public key.
func (o *CertificateRequest) Issue(ctx context.Context, x *IssuedCertificate, public []byte) error {
	return o.call(ctx, x, url.Values{
		"Action": {"CreateClientCertificate"}, "PublicKey": {base64.StdEncoding.EncodeToString(public)},
		"DurationSeconds": {strconv.Itoa(int(o.Life.Seconds()))},
	})
}

// ClientKey returns the key in a file, or a new one if there is no such file: its public half
// in DER, and all of it in PEM. As it stays, a client never reads a key and a certificate that
// do not belong together.
func ClientKey(file string) (public []byte, private string, err error) {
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
		return nil, "", cmderr.Usagef("%s is not a PKCS #8 key; remove it to generate a new one", file)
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

// call sends a signed form to the EC2 API and decodes the answer.
func (o *CertificateRequest) call(ctx context.Context, answer any, form url.Values) error {
	ctx, cancel := context.WithTimeout(ctx, keysource.SignInTime)
	defer cancel()
	options := []func(*config.LoadOptions) error{config.WithSharedConfigProfile(o.Profile), config.WithDefaultRegion(keysource.DefaultRegion)}
	if o.Server != "" { // also for STS, if the profile assumes a role
		if !strings.Contains(o.Server, "://") {
			o.Server = "http://" + o.Server
		}
		options = append(options, config.WithBaseEndpoint(o.Server))
	}
	if o.credentials != nil {
		options = append(options, config.WithCredentialsProvider(o.credentials))
	}
	cfg, err := awsconfig.Load(ctx, options...)
	if err != nil {
		return cmderr.Usagef("load the AWS configuration: %w", err)
	}
	if cfg.BaseEndpoint == nil {
		return cmderr.Usagef("the cluster's endpoint is unknown: use --server or set AWS_ENDPOINT_URL")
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
	return &cmderr.Said{Kind: cmp.Or(refusalKinds[resp.StatusCode], store.KindInternal), Text: refusal.Message}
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
		return nil, cmderr.Usagef("the cluster's address: %w", err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	sum := sha256.Sum256([]byte(form))
	return r, v4.NewSigner().SignHTTP(ctx, credentials, r, hex.EncodeToString(sum[:]), ec2.Service, cfg.Region, time.Now())
}
