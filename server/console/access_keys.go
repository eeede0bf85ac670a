package console

import (
	"cmp"

	"github.com/cairn-storage/cairn/server/console/ui"
)

func (p principal) keyCreation() step {
	var created *iamResult
	return step{
		command: iamCommand("CreateAccessKey", p.params()), done: "The access key of " + p.name,
		result: func() any { return p.newKey(created.AccessKey.AccessKeyId, created.AccessKey.SecretAccessKey) },
		run: func() (err error) {
			created, err = p.iam("CreateAccessKey", p.params())
			return err
		},
	}
}

// newKey shows a key's secret.
func (v *visit) newKey(id, secret string) any {
	return []any{
		ui.Note(ui.Warning, "Copy the secret now. It is not shown again."),
		ui.Facts("Access key ID", ui.Part("key-id", ui.Command(id)), "Secret access key", ui.Part("key-secret", ui.Command(secret))),
		ui.Muted("For the AWS CLI and SDKs:"),
		ui.Command(script("export AWS_ACCESS_KEY_ID="+quote(id), "export AWS_SECRET_ACCESS_KEY="+quote(secret),
			"export AWS_ENDPOINT_URL="+quote(v.s3Endpoint())+" AWS_REGION="+quote(v.console.cfg.Region))),
	}
}

func createAccessKey(p principal) (*action, error) {
	return &action{title: "Create an access key", intro: ui.P("The key has all the access of " + p.name + ". Its secret is shown once."), plan: fixed(p.keyCreation())}, nil
}

func switchAccessKey(p principal) (*action, error) {
	id, active := p.query("id"), p.query("active") != ""
	verb := cmp.Or(when(active, "Activate"), "Deactivate")
	return &action{
		title: verb + " the access key", intro: ui.P("While ", ui.Code(id), " is inactive, its requests and mounts are rejected. Deactivating it also ends its sessions."),
		plan: fixed(p.iamStep("UpdateAccessKey", p.params("AccessKeyId", id, "Status", cmp.Or(when(active, "Active"), "Inactive")), verb+"d the key.")),
	}, nil
}

func keyDeletion(id string, s step) *action {
	return &action{title: "Delete the access key", name: id, loss: "Clients, mounts, shared links and console sessions that use the key stop working at once.", plan: fixed(s)}
}

func deleteAccessKey(p principal) (*action, error) {
	return keyDeletion(p.query("id"), p.iamStep("DeleteAccessKey", p.params("AccessKeyId", p.query("id")), "Deleted the key.")), nil
}

func createRootKey(v *visit) (*action, error) {
	account := v.part("account")
	var id, secret string
	return &action{title: "Create a root access key", back: toAccount(account), intro: ui.P("The key may do everything in the account. Its secret is shown once."), plan: fixed(step{
		command: sh("cairn iam key create", account), done: "The access key of the account " + account, result: func() any { return v.newKey(id, secret) },
		run: func() error {
			key, err := v.Admin.CreateAccessKey(v.ctx, account)
			if err == nil {
				id, secret = key.ID, key.Secret
			}
			return err
		},
	})}, nil
}

func deleteRootKey(v *visit) (*action, error) {
	id := v.query("id")
	a := keyDeletion(id, step{command: sh("cairn iam key delete", id), done: "Deleted the key.", run: func() error { return v.Admin.DeleteAccessKey(v.ctx, id) }})
	a.back = toAccount(v.part("account"))
	return a, nil
}
