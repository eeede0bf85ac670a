package acl

import (
	"cmp"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Parse reads an AccessControlPolicy for something of owner. A document that names another
// owner is refused: a list cannot give a thing away.
func Parse(doc []byte, owner string) (List, error) {
	root, err := s3xml.Parse(doc)
	if err != nil || root.Name != "AccessControlPolicy" || root.Child("AccessControlList") == nil {
		return nil, s3err.New(s3err.MalformedACL).Because(err)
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

func parseGrant(n *s3xml.Node) (g Grant, err error) {
	for _, s := range spellings {
		if s.name == n.Trimmed("Permission") {
			g.Permission = s.Permission
		}
	}
	switch to := n.Child("Grantee"); {
	case n.Name != "Grant" || g.Permission == 0 || to == nil:
		err = s3err.New(s3err.MalformedACL)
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
