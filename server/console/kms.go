package console

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/server/console/ui"
)

var toKMS = link("KMS keys", "/kms")

type kmsKey struct {
	KeyId, KeyState, KeyManager, Description string
	CreationDate, DeletionDate               float64
}

type kmsPage struct {
	Marker string `json:",omitempty"`
}

func (v *visit) kmsAliases() (byKey map[string][]string, err error) {
	byKey = map[string][]string{}
	for next := ""; ; {
		var page struct {
			Aliases    []struct{ AliasName, TargetKeyId string }
			NextMarker string
		}
		err := v.KMS(v.ctx, "ListAliases", kmsPage{next}, &page)
		for _, a := range page.Aliases {
			byKey[a.TargetKeyId] = append(byKey[a.TargetKeyId], strings.TrimPrefix(a.AliasName, "alias/"))
		}
		next = page.NextMarker
		if err != nil || next == "" {
			return byKey, err
		}
	}
}

func listKMSKeys(v *visit) (*ui.Page, error) {
	create := primary("Create a key", "/new/kms-key")
	return &ui.Page{Title: "Access", Tabs: v.tabs(accessTabs), Actions: []ui.Link{create}, Body: v.cards(card{load: func() (any, error) {
		var page struct {
			Keys       []kmsKey
			NextMarker string
		}
		if err := v.KMS(v.ctx, "ListKeys", kmsPage{v.query("next")}, &page); err != nil {
			return nil, err
		}
		aliases, err := v.kmsAliases()
		table := ui.NewTable(empty("No keys yet. With a key of your own, you can lock or erase all that it encrypts.", create), "Key", "State", "Created", "")
		for _, k := range page.Keys {
			described := struct{ KeyMetadata kmsKey }{kmsKey{KeyId: k.KeyId, KeyState: "no access"}}
			if err := unless(v.KMS(v.ctx, "DescribeKey", map[string]string{"KeyId": k.KeyId}, &described), "AccessDeniedException"); err != nil {
				return nil, err
			}
			table.Add(kmsRow(described.KeyMetadata, strings.Join(aliases[k.KeyId], ", "))...)
		}
		return []any{table, v.nextPage(page.NextMarker)}, err
	}})}, nil
}

func kmsRow(k kmsKey, alias string) []any {
	at := under("/kms", k.KeyId)
	actions := map[string][]ui.Link{
		"Enabled":         {link("Rotate", at+"/rotate"), link("Disable", at+"/disable"), danger("Delete", at+"/delete")},
		"Disabled":        {link("Enable", at+"/enable"), danger("Delete", at+"/delete")},
		"PendingDeletion": {link("Cancel the deletion", at+"/keep")},
	}[k.KeyState]
	moment := func(seconds float64) any { return when[any](seconds > 0, time.Unix(int64(seconds), 0)) }
	return []any{
		[]any{cmp.Or(alias, k.Description), ui.Muted(k.KeyId)}, []any{badge(k.KeyState), when(k.DeletionDate > 0, ui.Muted("Deleted ", moment(k.DeletionDate)))},
		moment(k.CreationDate), buttons(cmp.Or(alias, k.KeyId), when(k.KeyManager == "CUSTOMER", actions)...),
	}
}

var aliasName = regexp.MustCompile(`^alias/[\w/-]{1,250}$`)

// checkNewAlias comes before the key, which could not be deleted at once.
func (v *visit) checkNewAlias(alias string) error {
	if !aliasName.MatchString(alias) || strings.HasPrefix(alias, "alias/aws/") {
		return invalid("Alias: use up to 250 letters, digits, hyphens, underscores and slashes, and do not begin with aws/.")
	}
	account := "arn:aws:kms:" + v.console.cfg.Region + ":" + v.who.AccountID() + ":"
	for _, resource := range []string{alias, "key/00000000-0000-4000-8000-000000000000"} {
		if err := v.foresee("kms:CreateAlias", account+resource); err != nil {
			return err
		}
	}
	byKey, err := v.kmsAliases()
	for _, taken := range byKey {
		if slices.Contains(taken, strings.TrimPrefix(alias, "alias/")) {
			return exists("The " + strings.Replace(alias, "/", " ", 1))
		}
	}
	return err
}

func createKMSKey(v *visit) (*action, error) {
	return &action{title: "Create a KMS key", back: toKMS, fields: []ui.Field{needed("alias", "Alias", "The name by which buckets and volumes refer to it.")}, plan: func(in *input) step {
		alias := "alias/" + strings.TrimPrefix(in.required("alias"), "alias/")
		command := allOf("key=$(aws kms create-key --query KeyMetadata.KeyId --output text)", sh(`aws kms create-alias --target-key-id "$key" --alias-name`, alias))
		return step{
			command: unlessTaken(command, sh("aws kms describe-key --key-id", alias)),
			done:    "Created the key.", check: func() error { return v.checkNewAlias(alias) },
			run: func() error {
				var created struct{ KeyMetadata kmsKey }
				if err := v.KMS(v.ctx, "CreateKey", struct{}{}, &created); err != nil {
					return err
				}
				id := created.KeyMetadata.KeyId
				return after("The key "+id+" was created", v.KMS(v.ctx, "CreateAlias", map[string]string{"AliasName": alias, "TargetKeyId": id}, nil))
			},
		}
	}}, nil
}

var kmsChanges = map[string]struct{ title, operation, effect string }{
	"rotate":  {"Rotate the key", "RotateKeyOnDemand", "New data gets new key material. Old data stays readable."},
	"enable":  {"Enable the key", "EnableKey", "What it encrypts can be read and written again."},
	"disable": {"Disable the key", "DisableKey", "What it encrypts cannot be read until you enable it again. Volumes that are in use keep working."},
	"keep":    {"Cancel the deletion", "CancelKeyDeletion", "The key stays, and is disabled until you enable it."},
	"delete":  {"Delete the key", "ScheduleKeyDeletion", "The key is disabled now, and destroyed in 30 days. All objects, volumes and filesystems that it encrypts are then lost."},
}

func changeKMSKey(v *visit) (*action, error) {
	id := v.part("key")
	change, known := kmsChanges[v.part("change")]
	if !known {
		return nil, notFound("The page")
	}
	aliases, _ := v.kmsAliases() // without them the key goes by its ID
	name := append(aliases[id], id)[0]
	a := &action{title: change.title + " " + name, submit: change.title, back: toKMS, intro: ui.P(change.effect), plan: fixed(step{
		command: sh("aws kms "+kebab(change.operation), flag("--key-id", id)), done: "Changed the key " + name + ".",
		run: func() error { return v.KMS(v.ctx, change.operation, map[string]string{"KeyId": id}, nil) },
	})}
	if v.part("change") == "delete" {
		a.intro = nil
		a.loss = change.effect
		a.name = name
	}
	return a, nil
}
