package inventory

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Root is the root element of a configuration.
const Root = "InventoryConfiguration"

// Setting is the inventory configurations of a bucket.
var Setting = bucket.Named[Config]{Field: bucket.FieldInventory, Parse: func(doc []byte) (*Config, error) {
	c := &Config{}
	if err := s3xml.Unmarshal(doc, Root, c); err != nil {
		return nil, err
	}
	return c, c.validate()
}}

// Config describes one report.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_InventoryConfiguration.html
type Config struct {
	ID          string `xml:"Id"`
	IsEnabled   *bool
	Destination struct {
		S3 Destination `xml:"S3BucketDestination"`
	}
	Filter                 *struct{ Prefix string }
	IncludedObjectVersions string // All or Current
	OptionalFields         *struct{ Field []string }
	Schedule               struct{ Frequency string } // Daily or Weekly
}

// Destination says where a report goes, and in what form.
type Destination struct {
	Account    string `xml:"AccountId,omitempty"` // that must own the bucket
	ARN        string `xml:"Bucket"`
	Format     string // CSV or Parquet
	Prefix     string `xml:",omitempty"`
	Encryption *Encryption
}

// Encryption has one of its fields.
type Encryption struct {
	S3  *struct{} `xml:"SSE-S3"`
	KMS *struct {
		KeyID string `xml:"KeyId"`
	} `xml:"SSE-KMS"`
}

const (
	arnPrefix = "arn:aws:s3:::"
	// maxPrefix leaves room in a key for the rest of a file's name.
	maxPrefix = 800
)

// periods are the days from one report to the next.
var periods = map[string]int{"Daily": 1, "Weekly": 7}

func invalid(format string, args ...any) error {
	return s3err.Errorf(s3err.InvalidArgument, format, args...)
}

func (c *Config) validate() error {
	if c.IsEnabled == nil || periods[c.Schedule.Frequency] == 0 || !c.allVersions() && c.IncludedObjectVersions != "Current" {
		return s3err.Msg(s3err.MalformedXML,
			"An inventory needs IsEnabled, IncludedObjectVersions (All or Current) and a Schedule with a Frequency (Daily or Weekly).")
	}
	fields := c.fields()
	for i, name := range fields {
		if !slices.ContainsFunc(optional, func(col column) bool { return col.name == name }) {
			return invalid("Inventories have no optional field %.64q.", name)
		}
		if slices.Contains(fields[:i], name) {
			return invalid("The optional field %s is specified more than once.", name)
		}
	}
	return c.Destination.S3.validate()
}

func (d *Destination) validate() error {
	const inNames = "abcdefghijklmnopqrstuvwxyz0123456789.-"
	switch name, e := d.bucket(), d.Encryption; {
	case d.Format == "ORC":
		return s3err.Msg(s3err.NotImplemented, "Inventories in ORC are not supported. Use Parquet or CSV.")
	case formats[d.Format] == nil:
		return s3err.Msg(s3err.MalformedXML, "The Format of an inventory must be CSV or Parquet.")
	case name == d.ARN || len(name) < 3 || len(name) > 63 || strings.Trim(name, inNames) != "":
		return invalid("The destination must be the ARN of a bucket, such as %sreports.", arnPrefix)
	case d.Account != "" && (len(d.Account) != 12 || strings.Trim(d.Account, "0123456789") != ""):
		return invalid("The destination's AccountId must have 12 digits.")
	case len(d.Prefix) > maxPrefix:
		return invalid("The destination's Prefix is longer than %d bytes.", maxPrefix)
	case e != nil && ((e.S3 == nil) == (e.KMS == nil) || e.KMS != nil && e.KMS.KeyID == ""):
		return s3err.Msg(s3err.MalformedXML, "Encryption must have either SSE-S3, or SSE-KMS with a KeyId.")
	}
	return nil
}

func (d *Destination) bucket() string { return strings.TrimPrefix(d.ARN, arnPrefix) }

func (c *Config) allVersions() bool { return c.IncludedObjectVersions == "All" }

func (c *Config) prefix() string {
	if c.Filter == nil {
		return ""
	}
	return c.Filter.Prefix
}

func (c *Config) fields() []string {
	if c.OptionalFields == nil {
		return nil
	}
	return c.OptionalFields.Field
}
