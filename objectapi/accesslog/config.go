package accesslog

import (
	"encoding/xml"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/acl"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Root is the root element of the document.
const Root = "BucketLoggingStatus"

// maxPrefix leaves room in a key for what is put behind it.
const maxPrefix = 512

// Setting is the logging of a bucket. One that does not log has no document.
var Setting = bucket.Setting[Config]{Field: bucket.FieldLogging, Parse: parse}

// Config says where a bucket's lines go, if anywhere.
type Config struct {
	Target *Target `xml:"LoggingEnabled"`
}

// Target is a bucket, and what the objects in it are called and allow.
type Target struct {
	Bucket string `xml:"TargetBucket"`
	Prefix string `xml:"TargetPrefix"`
	Grants *struct {
		All []Grant `xml:"Grant"`
	} `xml:"TargetGrants"`
	Format *struct {
		Simple      *struct{} `xml:"SimplePrefix"`
		Partitioned *struct {
			Date string `xml:"PartitionDateSource,omitempty"`
		} `xml:"PartitionedPrefix"`
	} `xml:"TargetObjectKeyFormat"`
}

// Grant goes into the ACL of every object of the log.
type Grant struct {
	Grantee    Grantee
	Permission string
}

// Grantee is a user or a group.
type Grantee struct {
	ID           string `xml:",omitempty"`
	DisplayName  string `xml:",omitempty"`
	EmailAddress string `xml:",omitempty"`
	URI          string `xml:",omitempty"`
}

// MarshalXML adds the type, under the very prefix that clients look for.
func (g Grantee) MarshalXML(e *xml.Encoder, start xml.StartElement) error {
	kind := "CanonicalUser"
	if g.ID == "" {
		kind = "Group"
	}
	start.Attr = []xml.Attr{
		{Name: xml.Name{Local: "xmlns:xsi"}, Value: "http://www.w3.org/2001/XMLSchema-instance"},
		{Name: xml.Name{Local: "xsi:type"}, Value: kind},
	}
	type plain Grantee
	return e.EncodeElement(plain(g), start)
}

func parse(doc []byte) (*Config, error) {
	c := new(Config)
	if err := s3xml.Unmarshal(doc, Root, c); err != nil || c.Target == nil {
		return c, err
	}
	t := c.Target
	switch f := t.Format; {
	case t.Bucket == "", f != nil && f.Simple != nil && f.Partitioned != nil:
		return nil, s3err.New(s3err.MalformedXML)
	case t.partitioned() && f.Partitioned.Date != "" && f.Partitioned.Date != "DeliveryTime" && !t.byEvent():
		return nil, s3err.Msg(s3err.MalformedXML, "PartitionDateSource must be EventTime or DeliveryTime.")
	case len(t.Prefix) > maxPrefix:
		return nil, s3err.Msg(s3err.InvalidArgument, fmt.Sprintf("TargetPrefix can have at most %d bytes.", maxPrefix))
	}
	_, err := t.ACL()
	return c, err
}

// CheckNew refuses in a client's configuration what a stored one may have.
func (c *Config) CheckNew() error {
	if c.Target == nil || c.Target.Grants == nil {
		return nil
	}
	for _, g := range c.Target.Grants.All {
		if acl.Ambiguous(g.Grantee.ID, g.Grantee.EmailAddress, g.Grantee.URI) {
			return s3err.Msg(s3err.MalformedXML, acl.OneIdentifier)
		}
	}
	return nil
}

var grantHeaders = map[string]string{"READ": "X-Amz-Grant-Read", "WRITE": "X-Amz-Grant-Write", "FULL_CONTROL": "X-Amz-Grant-Full-Control"}

// headers returns the grants as a PUT asks for them.
func (t *Target) headers() http.Header {
	h := http.Header{}
	if t.Grants == nil {
		return h
	}
	for _, g := range t.Grants.All {
		to := "uri=" + g.Grantee.URI
		if g.Grantee.ID != "" {
			to = "id=" + g.Grantee.ID
		} else if g.Grantee.EmailAddress != "" {
			to = "emailAddress=" + g.Grantee.EmailAddress
		}
		h.Add(grantHeaders[g.Permission], to)
	}
	return h
}

// ACL returns the grants, nil if there are none.
func (t *Target) ACL() (acl.List, error) {
	h := t.headers()
	if h[""] != nil {
		return nil, s3err.Msg(s3err.MalformedXML, "The Permission of a grant must be READ, WRITE or FULL_CONTROL.")
	}
	return acl.FromHeaders(h, "", "")
}

func (t *Target) partitioned() bool { return t.Format != nil && t.Format.Partitioned != nil }

// byEvent reports whether an object has the lines of one day, which its key then names.
func (t *Target) byEvent() bool { return t.partitioned() && t.Format.Partitioned.Date == "EventTime" }

// key returns that of an object with lines of source.
func (t *Target) key(source *bucket.Bucket, region string, at time.Time, unique string) string {
	at = at.UTC()
	partition := ""
	if t.partitioned() {
		partition = strings.Join([]string{iam.AccountID(source.Owner), region, source.Name, at.Format("2006/01/02/")}, "/")
	}
	return t.Prefix + partition + at.Format("2006-01-02-15-04-05-") + unique
}
