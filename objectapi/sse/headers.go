package sse

import (
	"crypto/md5"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// The headers of requests.
const (
	// Header names the algorithm, and begins the name of all others about a request's object.
	Header = "X-Amz-Server-Side-Encryption"

	headerKeyID     = Header + "-Aws-Kms-Key-Id"
	headerContext   = Header + "-Context"
	headerBucketKey = Header + "-Bucket-Key-Enabled"
)

// OfWrites reports whether a header is one about encryption that only a write may have.
func OfWrites(name string) bool {
	return name == Header || name == headerKeyID || name == headerContext || name == headerBucketKey
}

// The algorithms.
const (
	aes256  = "AES256"
	awsKMS  = "aws:kms"
	awsDSSE = "aws:kms:dsse"
)

// maxContext bounds a client's context as JSON, in bytes.
const maxContext = 2 << 10

// Algorithm returns the mode as x-amz-server-side-encryption tells it, if it does.
func (m Mode) Algorithm() string { return [...]string{S3: aes256, KMS: awsKMS, Customer: ""}[m] }

// CustomerKey is the key that a client has sent.
type CustomerKey struct {
	key *xgcm.Key
	MD5 string // in base64, as the answer repeats it
}

// CustomerHeaders are the names of the headers that bring a client's key.
type CustomerHeaders struct{ algorithm, key, md5 string }

// The keys of a request's object and of the source of a copy.
var (
	Target = customerHeaders(Header)
	Source = customerHeaders("X-Amz-Copy-Source-Server-Side-Encryption")
)

func customerHeaders(prefix string) CustomerHeaders {
	return CustomerHeaders{prefix + "-Customer-Algorithm", prefix + "-Customer-Key", prefix + "-Customer-Key-Md5"}
}

// Read returns the key in h, nil if there is none. One that has not come over a private
// connection is refused.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/ServerSideEncryptionCustomerKeys.html
func (names CustomerHeaders) Read(h http.Header, private func() bool) (*CustomerKey, error) {
	const requests = "Requests specifying Server Side Encryption with Customer provided keys must "
	algorithm, key, sum := first(h, names.algorithm), first(h, names.key), first(h, names.md5)
	switch {
	case algorithm == "" && key == "" && sum == "":
		return nil, nil
	case !private():
		return nil, s3err.Msg(s3err.InvalidRequest, requests+"be made over a secure connection.")
	case algorithm == "":
		return nil, invalid(names.algorithm, requests+"provide a valid encryption algorithm.")
	case algorithm != aes256:
		return nil, s3err.New(s3err.InvalidEncryptionAlgorithm)
	case key == "":
		return nil, invalid(names.key, requests+"provide an appropriate secret key.")
	case sum == "":
		return nil, invalid(names.md5, requests+"provide the client calculated MD5 of the secret key.")
	}
	secret, err := base64.StdEncoding.DecodeString(key)
	if err != nil || len(secret) != xgcm.KeySize {
		return nil, invalid(names.key, "The secret key was invalid for the specified algorithm.")
	}
	if got := md5.Sum(secret); base64.StdEncoding.EncodeToString(got[:]) != sum {
		return nil, invalid(names.md5, "The calculated MD5 hash of the key did not match the hash that was provided.")
	}
	return &CustomerKey{key: xgcm.New([xgcm.KeySize]byte(secret)), MD5: sum}, nil
}

// Takes refuses a client's key for an object that has none, and its absence for one that has.
func (i *Info) Takes(customer *CustomerKey) error {
	switch {
	case i.Mode == Customer && customer == nil:
		return s3err.Msg(s3err.InvalidRequest, "The object was stored using a form of Server Side Encryption. The correct parameters must be provided to retrieve the object.")
	case i.Mode != Customer && customer != nil:
		return ErrNotApplicable
	}
	return nil
}

// ErrNotApplicable refuses headers about encryption where they mean nothing.
var ErrNotApplicable = s3err.Msg(s3err.InvalidRequest, "The encryption parameters are not applicable to this object.")

// Choice is how a new object is to be encrypted. KeyID may be an alias, an ARN or empty.
type Choice struct {
	Info
	Customer *CustomerKey
}

// Choose returns what the headers of a write ask for, or else the bucket's configuration,
// which may be nil. If neither says anything the mode is [None].
func Choose(h http.Header, private func() bool, config *Config) (c Choice, err error) {
	if c.Customer, err = Target.Read(h, private); err != nil {
		return c, err
	}
	algorithm := first(h, Header)
	c.KeyID = first(h, headerKeyID)
	switch {
	case c.Customer != nil && algorithm != "":
		return c, invalid(Header, "Server Side Encryption with Customer provided key is incompatible with the encryption method specified")
	case c.Customer != nil && config != nil && config.BlocksCustomer:
		return c, s3err.Msg(s3err.AccessDenied, "This bucket blocks uploads with Server Side Encryption with Customer provided keys (SSE-C). Choose another type of encryption.")
	case c.Customer != nil:
		c.Mode = Customer
	case algorithm != "":
		if c.Mode, err = modeOf(algorithm, invalid(Header, "The encryption method specified is not supported")); err != nil {
			return c, err
		}
	case c.KeyID == "" && config != nil:
		c.Mode, c.KeyID = config.Mode, config.KeyID
	}
	if c.Mode == KMS {
		return c, c.readKMS(h, config)
	}
	if c.KeyID != "" || first(h, headerContext) != "" {
		return c, invalid(Header, "Server Side Encryption with AWS KMS managed key requires HTTP header x-amz-server-side-encryption : aws:kms")
	}
	return c, nil
}

// modeOf returns the mode of an algorithm; of one that S3 has not, the error unknown.
func modeOf(algorithm string, unknown error) (Mode, error) {
	switch algorithm {
	case aes256:
		return S3, nil
	case awsKMS:
		return KMS, nil
	case awsDSSE:
		return None, s3err.Msg(s3err.NotImplemented, "Dual-layer encryption (aws:kms:dsse) is not supported by this version of Cairn. Use aws:kms.")
	}
	return None, unknown
}

func (c *Choice) readKMS(h http.Header, config *Config) (err error) {
	switch strings.ToLower(first(h, headerBucketKey)) {
	case "":
		c.BucketKey = config != nil && config.BucketKey
	case "true":
		c.BucketKey = true
	case "false":
	default:
		return invalid(headerBucketKey, "The value must be true or false.")
	}
	c.Context, err = parseContext(first(h, headerContext))
	return err
}

// parseContext returns the JSON in a header.
func parseContext(header string) (string, error) {
	if header == "" {
		return "", nil
	}
	doc, err := base64.StdEncoding.DecodeString(header)
	var pairs map[string]string
	if err != nil || len(doc) > maxContext || json.Unmarshal(doc, &pairs) != nil || pairs == nil {
		return "", invalid(headerContext, "The encryption context must be a JSON object of strings of at most 2 KiB, in base64.")
	}
	return string(doc), nil
}

// first is Header.Get for a name in its canonical form.
func first(h http.Header, name string) string {
	if v := h[name]; len(v) > 0 {
		return v[0]
	}
	return ""
}

// invalid does not repeat the header's value, which may be a key.
func invalid(header, message string) error {
	return s3err.Msg(s3err.InvalidArgument, message).With("ArgumentName", strings.ToLower(header))
}
