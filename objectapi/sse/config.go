package sse

import (
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Root is the root element of a bucket's configuration.
const Root = "ServerSideEncryptionConfiguration"

// Setting is a bucket's default encryption.
var Setting = bucket.Setting[Config]{Field: bucket.FieldEncryption, Parse: Parse}

// Config is a bucket's default encryption. Its first fields are the document's.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_ServerSideEncryptionRule.html
type Config struct {
	Default   *byDefault `xml:"Rule>ApplyServerSideEncryptionByDefault"`
	BucketKey bool       `xml:"Rule>BucketKeyEnabled"`
	Blocked   *blocked   `xml:"Rule>BlockedEncryptionTypes"`

	Mode           Mode   `xml:"-"`
	KeyID          string `xml:"-"`
	BlocksCustomer bool   `xml:"-"`
}

type byDefault struct {
	Algorithm string `xml:"SSEAlgorithm"`
	KeyID     string `xml:"KMSMasterKeyID,omitempty"`
}

type blocked struct {
	Types []string `xml:"EncryptionType"`
}

// Default returns the configuration that S3 shows of a bucket which was given none.
func Default() *Config { return &Config{Default: &byDefault{Algorithm: aes256}, Mode: S3} }

// Parse reads a configuration. A rule without a default is one of SSE-S3.
func Parse(doc []byte) (*Config, error) {
	var in struct {
		Rule *struct {
			Default   *byDefault `xml:"ApplyServerSideEncryptionByDefault"`
			BucketKey bool       `xml:"BucketKeyEnabled"`
			Blocked   *blocked   `xml:"BlockedEncryptionTypes"`
		}
	}
	if err := s3xml.Unmarshal(doc, Root, &in); err != nil {
		return nil, err
	}
	if in.Rule == nil {
		return nil, s3err.New(s3err.MalformedXML)
	}
	c := Default()
	c.BucketKey, c.Blocked = in.Rule.BucketKey, in.Rule.Blocked
	if in.Rule.Default != nil {
		c.Default = in.Rule.Default
	}
	return c, c.complete()
}

// complete checks the document's fields and sets the others.
func (c *Config) complete() (err error) {
	if c.Mode, err = modeOf(c.Default.Algorithm, s3err.New(s3err.MalformedXML)); err != nil {
		return err
	}
	if c.KeyID = c.Default.KeyID; c.KeyID != "" && c.Mode != KMS {
		return s3err.Msg(s3err.InvalidArgument, "a KMSMasterKeyID is not applicable if the default sse algorithm is not aws:kms or aws:kms:dsse").
			With("ArgumentName", "ApplyServerSideEncryptionByDefault")
	}
	if c.Blocked == nil {
		return nil
	}
	if t := c.Blocked.Types; len(t) != 1 || t[0] != "SSE-C" && t[0] != "NONE" {
		return s3err.Msg(s3err.MalformedXML, "BlockedEncryptionTypes must have one EncryptionType: SSE-C or NONE.")
	}
	c.BlocksCustomer = c.Blocked.Types[0] == "SSE-C"
	return nil
}

// ParseUpdate reads the document of UpdateObjectEncryption.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_UpdateObjectEncryption.html
func ParseUpdate(doc []byte) (*Choice, error) {
	var in struct {
		KMS struct {
			KeyID     string `xml:"KMSKeyArn"`
			BucketKey bool   `xml:"BucketKeyEnabled"`
		} `xml:"SSE-KMS"`
	}
	if err := s3xml.Unmarshal(doc, "ObjectEncryption", &in); err != nil {
		return nil, err
	}
	if in.KMS.KeyID == "" {
		return nil, s3err.Msg(s3err.InvalidRequest, "Requests that modify an object's encryption must specify SSE-KMS with the ARN of a KMS key.")
	}
	return &Choice{Info: Info{Mode: KMS, KeyID: in.KMS.KeyID, BucketKey: in.KMS.BucketKey}}, nil
}
