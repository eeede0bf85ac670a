package acl

import (
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// CannedHeader names one of the lists that S3 has ready.
const CannedHeader = "X-Amz-Acl"

// BucketOwnerFullControl is the canned list by which a writer hands an object over.
const BucketOwnerFullControl = "bucket-owner-full-control"

// spellings are the names of the permissions in XML and in headers.
var spellings = []struct {
	Permission
	name, header string
}{
	{Read, "READ", "X-Amz-Grant-Read"},
	{Write, "WRITE", "X-Amz-Grant-Write"},
	{ReadACP, "READ_ACP", "X-Amz-Grant-Read-Acp"},
	{WriteACP, "WRITE_ACP", "X-Amz-Grant-Write-Acp"},
	{FullControl, "FULL_CONTROL", "X-Amz-Grant-Full-Control"},
}

// groupURIs is indexed by [Group].
var groupURIs = []string{
	AllUsers:           "http://acs.amazonaws.com/groups/global/AllUsers",
	AuthenticatedUsers: "http://acs.amazonaws.com/groups/global/AuthenticatedUsers",
	LogDelivery:        "http://acs.amazonaws.com/groups/s3/LogDelivery",
}

// URI returns what S3 calls the group; "" for none.
func (g Group) URI() string { return groupURIs[g] }

// Name returns what S3 calls the permission of a grant.
func (p Permission) Name() string {
	for _, s := range spellings {
		if s.Permission == p {
			return s.name
		}
	}
	return ""
}

// FromHeaders returns the list that headers give to something of owner in a bucket of
// bucketOwner; nil if they give none.
func FromHeaders(h http.Header, owner, bucketOwner string) (l List, err error) {
	for _, s := range spellings {
		if len(h[s.header]) == 0 {
			continue
		}
		for item := range strings.SplitSeq(strings.Join(h[s.header], ","), ",") {
			kind, value, _ := strings.Cut(item, "=")
			to, err := grantee(strings.ToLower(strings.TrimSpace(kind)), strings.Trim(value, `" `))
			if err != nil {
				return nil, err
			}
			l = append(l, Grant{to, s.Permission})
		}
	}
	switch name := h.Get(CannedHeader); {
	case len(l) > MaxGrants:
		return nil, tooMany()
	case name == "":
		return l, nil
	case l != nil:
		return nil, s3err.Msg(s3err.InvalidRequest, "Specifying both Canned ACLs and Header Grants is not allowed")
	default:
		return canned(name, owner, bucketOwner)
	}
}

// SetHeaders sets the headers that [FromHeaders] reads as l.
func (l List) SetHeaders(h http.Header) {
	for _, s := range spellings {
		var to []string
		for _, g := range l {
			switch {
			case g.Permission != s.Permission:
			case g.Group == 0:
				to = append(to, "id="+g.ID)
			default:
				to = append(to, "uri="+groupURIs[g.Group])
			}
		}
		if to != nil {
			h.Set(s.header, strings.Join(to, ","))
		}
	}
}

func canned(name, owner, bucketOwner string) (l List, err error) {
	switch name {
	case "private", "aws-exec-read": // there is no EC2 that reads images
	case "public-read":
		l = List{{Grantee{Group: AllUsers}, Read}}
	case "public-read-write":
		l = List{{Grantee{Group: AllUsers}, Read}, {Grantee{Group: AllUsers}, Write}}
	case "authenticated-read":
		l = List{{Grantee{Group: AuthenticatedUsers}, Read}}
	case "log-delivery-write":
		l = List{{Grantee{Group: LogDelivery}, Write}, {Grantee{Group: LogDelivery}, ReadACP}}
	case "bucket-owner-read":
		l = List{{Grantee{ID: bucketOwner}, Read}}
	case BucketOwnerFullControl:
		l = Private(bucketOwner)
	default:
		return nil, invalid("x-amz-acl", name, "There is no canned ACL of that name.")
	}
	if l.Only(owner) {
		l = nil
	}
	return append(l, Private(owner)...), nil
}

// grantee returns whom a value of the kind id, uri or emailaddress names.
func grantee(kind, value string) (Grantee, error) {
	switch group := slices.Index(groupURIs, value); {
	case kind == "id" && value != "":
		return Grantee{ID: value}, nil
	case kind == "uri" && group > 0:
		return Grantee{Group: Group(group)}, nil
	case kind == "emailaddress":
		return Grantee{}, s3err.New(s3err.UnresolvableGrantByEmailAddress)
	}
	return Grantee{}, invalid("Grantee", value, "A grantee must be the canonical ID of a user or the URI of a group.")
}

func invalid(name, value, message string) error {
	return s3err.Msg(s3err.InvalidArgument, message).With("ArgumentName", name).With("ArgumentValue", value)
}

func tooMany() error { return s3err.Msg(s3err.MalformedACL, "An ACL can have at most 100 grants.") }
