package admin

import (
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
)

// maxImportedNames is how many names of each type the record of an import has.
const maxImportedNames = 20

// importSummary is the body of an import in the audit. It has no secrets and no documents.
type importSummary struct {
	Account  string        `json:"account"`
	Path     string        `json:"path"`
	DryRun   bool          `json:"dry_run"`
	NoDelete bool          `json:"no_delete"`
	Policies importedNames `json:"policies"`
	Groups   importedNames `json:"groups"`
	Users    importedNames `json:"users"`
	Keys     importedNames `json:"keys"`
}

type importedNames struct {
	Count int      `json:"count"`
	First []string `json:"first"`
}

func (n *importedNames) add(name string) {
	n.Count++
	if len(n.First) < maxImportedNames {
		n.First = append(n.First, name)
	}
}

// noteImport records an import also in the account of a root user, and under the action that creates
// each type of entity in the request.
func (w *recording) noteImport(root *iam.Identity, req *client.ImportIAMRequest) {
	x := &importSummary{Account: root.DisplayName, Path: req.Path, DryRun: req.DryRun, NoDelete: req.NoDelete}
	for _, p := range req.Policies {
		x.Policies.add(p.Name)
	}
	for _, g := range req.Groups {
		x.Groups.add(g.Name)
	}
	for _, u := range req.Users {
		x.Users.add(u.Name)
		for _, k := range u.Keys {
			x.Keys.add(k.ID)
		}
	}
	w.body = x
	w.call.Touch(root.ARN(), root.CanonicalID)
	note := func(action string, names importedNames) {
		if names.Count > 0 && !req.DryRun {
			w.check.further = append(w.check.further, action)
		}
	}
	note("iam:CreatePolicy", x.Policies)
	note("iam:CreateGroup", x.Groups)
	note("iam:CreateUser", x.Users)
	note("iam:CreateAccessKey", x.Keys)
}
