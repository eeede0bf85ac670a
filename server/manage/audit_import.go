package manage

import (
	"cmp"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
)

// maxImportedNames is how many names of each type the record of an import has.
const maxImportedNames = 20

// ImportSummary is the body of an import in the audit. It has no secrets and no documents.
type ImportSummary struct {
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

// SummaryOf returns what the audit keeps of an import.
func SummaryOf(req *client.ImportIAMRequest) *ImportSummary {
	x := &ImportSummary{Account: cmp.Or(req.Account, iam.RootAccount), Path: req.Path, DryRun: req.DryRun, NoDelete: req.NoDelete}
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
	return x
}

// actions returns the action that creates each type of entity in the import.
func (x *ImportSummary) actions() (actions []string) {
	note := func(action string, names importedNames) {
		if names.Count > 0 && !x.DryRun {
			actions = append(actions, action)
		}
	}
	note("iam:CreatePolicy", x.Policies)
	note("iam:CreateGroup", x.Groups)
	note("iam:CreateUser", x.Users)
	note("iam:CreateAccessKey", x.Keys)
	return actions
}
