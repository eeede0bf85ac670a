package acl

import (
	"cmp"
	"errors"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// document is the structure of an AccessControlPolicy.
type document struct {
	Owner  struct{ ID, DisplayName string }
	Grants []struct {
		Grantee    struct{ ID, DisplayName, EmailAddress, URI string }
		Permission string
	} `xml:"AccessControlList>Grant"`
}

// Parse reads an AccessControlPolicy for something of owner. A document that names another
// owner is refused: a list cannot give a thing away.
func Parse(doc []byte, owner string) (List, error) {
	root, err := s3xml.ParseAs[document](doc, "AccessControlPolicy")
	if e, ok := errors.AsType[*s3err.Error](err); ok {
		return nil, s3err.Msg(s3err.MalformedACL, e.Message)
	}
	if root.Child("AccessControlList") == nil {
		return nil, s3err.Msg(s3err.MalformedACL, "AccessControlPolicy needs an AccessControlList.")
	}
	if id := root.Child("Owner").Trimmed("ID"); id != "" && id != owner {
		return nil, s3err.Msg(s3err.AccessDenied, "An ACL cannot change the owner.")
	}
	grants := root.Child("AccessControlList").Children
	if len(grants) > MaxGrants {
		return nil, tooMany()
	}
	l := make(List, len(grants))
	for i, n := range grants {
		if l[i], err = parseGrant(n); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// OneIdentifier is the message for a grantee that is [Ambiguous].
const OneIdentifier = "A Grantee can have only one of ID, EmailAddress and URI."

// Ambiguous reports whether a grantee is named in more than one way.
func Ambiguous(id, email, uri string) bool { return cmp.Or(id, email, uri) != id+email+uri }

func parseGrant(n *s3xml.Node) (g Grant, err error) {
	for _, s := range spellings {
		if s.name == n.Trimmed("Permission") {
			g.Permission = s.Permission
		}
	}
	switch to := n.Child("Grantee"); {
	case g.Permission == 0 || to == nil:
		err = s3err.New(s3err.MalformedACL)
	case Ambiguous(to.Trimmed("ID"), to.Trimmed("EmailAddress"), to.Trimmed("URI")):
		err = s3err.Msg(s3err.MalformedACL, OneIdentifier)
	case to.Child("ID") != nil:
		g.Grantee, err = grantee("id", to.Trimmed("ID"))
	case to.Child("EmailAddress") != nil:
		g.Grantee, err = grantee("emailaddress", to.Trimmed("EmailAddress"))
	default:
		g.Grantee, err = grantee("uri", to.Trimmed("URI"))
	}
	return g, err
}

// Document returns the AccessControlPolicy of something of owner. name gives a user's
// name, or "".
func (l List) Document(owner string, name func(id string) string) *s3xml.Writer {
	w := s3xml.NewWriter("AccessControlPolicy")
	user := func(id string) {
		w.Text("ID", id)
		w.TextIf("DisplayName", name(id))
	}
	w.Open("Owner")
	user(owner)
	w.Close()
	w.Open("AccessControlList")
	for _, g := range slices.SortedStableFunc(slices.Values(l), groupsFirst) {
		w.Open("Grant")
		if g.Group == 0 {
			w.OpenTyped("Grantee", "CanonicalUser")
			user(g.ID)
		} else {
			w.OpenTyped("Grantee", "Group")
			w.Text("URI", g.Group.URI())
		}
		w.Close()
		w.Text("Permission", g.Permission.Name())
		w.Close()
	}
	return w
}

func groupsFirst(a, b Grant) int { return cmp.Compare(b.Group, a.Group) }
