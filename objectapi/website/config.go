// Package website is the configuration of a bucket that is served as a static website, and what
// follows from it: which object a path means, where a request is sent instead, and the page of
// an error.
//
// It grants nothing. A website shows what anybody may read by the bucket's policy and ACLs. The
// package does no I/O and keeps no state.
//
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/WebsiteHosting.html
package website

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Root is the root element of the document.
const Root = "WebsiteConfiguration"

const maxRules = 50

// Setting is the website of a bucket.
var Setting = bucket.Setting[Config]{Field: bucket.FieldWebsite, Parse: parse}

// Config has RedirectAll and nothing else, or Index.
type Config struct {
	RedirectAll *Host `xml:"RedirectAllRequestsTo"`
	Index       *struct {
		Suffix string
	} `xml:"IndexDocument"`
	Error *struct {
		Key string
	} `xml:"ErrorDocument"`
	Routing *struct {
		Rules []Rule `xml:"RoutingRule"`
	} `xml:"RoutingRules"`
}

// Host is where a redirect leads; what is empty stays as in the request.
type Host struct {
	Protocol string `xml:",omitempty"`
	HostName string `xml:",omitempty"`
}

// Rule sends requests elsewhere: those that meet its condition, or all.
type Rule struct {
	Condition *Condition
	Redirect  *Redirect
}

// Condition holds if all its parts do.
type Condition struct {
	Prefix *string `xml:"KeyPrefixEquals"`
	Status int     `xml:"HttpErrorCodeReturnedEquals,omitempty"`
}

// Redirect says where to, and with which status; 0 is 301.
type Redirect struct {
	Host
	Prefix *string `xml:"ReplaceKeyPrefixWith"`
	Key    *string `xml:"ReplaceKeyWith"`
	Status int     `xml:"HttpRedirectCode,omitempty"`
}

func parse(doc []byte) (*Config, error) {
	c := new(Config)
	if err := s3xml.Unmarshal(doc, Root, c); err != nil {
		return nil, err
	}
	return c, c.check()
}

func (c *Config) check() error {
	switch {
	case c.RedirectAll == nil:
	case c.Index != nil || c.Error != nil || c.Routing != nil:
		return badArgument("RedirectAllRequestsTo", "RedirectAllRequestsTo cannot be provided in conjunction with other Routing Rules.")
	case c.RedirectAll.HostName == "":
		return badArgument("RedirectAllRequestsTo", "RedirectAllRequestsTo needs a HostName.")
	default:
		return c.RedirectAll.check()
	}
	switch {
	case c.Index == nil:
		return badArgument("IndexDocument", "A value for IndexDocument Suffix must be provided if RedirectAllRequestsTo is empty")
	case !isKey(c.Index.Suffix) || strings.Contains(c.Index.Suffix, "/"):
		return badArgument("IndexDocument", "The IndexDocument Suffix is not well formed")
	case c.Error != nil && !isKey(c.Error.Key):
		return badArgument("ErrorDocument", "The ErrorDocument Key is not well formed")
	case c.Routing == nil:
		return nil
	case len(c.Routing.Rules) == 0:
		return s3err.New(s3err.MalformedXML)
	case len(c.Routing.Rules) > maxRules:
		return invalid("%d routing rules provided, the number of routing rules in a website configuration is limited to %d.", len(c.Routing.Rules), maxRules)
	}
	for _, r := range c.Routing.Rules {
		if err := r.check(); err != nil {
			return err
		}
	}
	return nil
}

func (r Rule) check() error {
	when, to := r.Condition, r.Redirect
	switch {
	case to == nil || *to == Redirect{}:
		return invalid("A routing rule needs a Redirect that is not empty.")
	case to.Prefix != nil && to.Key != nil:
		return invalid("You can only define ReplaceKeyPrefix or ReplaceKey but not both.")
	case !slices.Contains([]int{0, 301, 302, 303, 304, 305, 307, 308}, to.Status):
		return invalid("The provided HTTP redirect code (%d) is not valid. Valid codes are 3XX except 300.", to.Status)
	case when == nil:
	case *when == Condition{}:
		return invalid("Condition cannot be empty. To redirect all requests without a condition, the condition element shouldn't be present.")
	case when.Status != 0 && (when.Status < 400 || when.Status > 599):
		return invalid("The provided HTTP error code (%d) is not valid. Valid codes are 4XX or 5XX.", when.Status)
	}
	return to.Host.check()
}

func (h *Host) check() error {
	if h.Protocol != "" && h.Protocol != "http" && h.Protocol != "https" {
		return invalid("Invalid protocol, protocol can be http or https. If not defined the protocol will be selected automatically.")
	}
	// As at AWS, a path may follow the name.
	if name, path, _ := strings.Cut(h.HostName, "/"); !httpguts.ValidHostHeader(name) || !httpguts.ValidHeaderFieldValue(path) {
		return invalid("%.200q is not the name of a host.", h.HostName)
	}
	return nil
}

func isKey(s string) bool { return s != "" && len(s) <= machine.MaxKey }

func badArgument(name, message string) error {
	return s3err.Msg(s3err.InvalidArgument, message).With("ArgumentName", name)
}

func invalid(format string, args ...any) error {
	return s3err.Msg(s3err.InvalidRequest, fmt.Sprintf(format, args...))
}
