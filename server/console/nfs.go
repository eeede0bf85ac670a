package console

import (
	"cmp"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

func showNFS(v *visit) (*ui.Page, error) {
	return v.filesystemPage(func(f *client.Filesystem, page *ui.Page) error {
		x, err := v.Admin.GetNFSExport(v.ctx, f.ID)
		if err != nil {
			return err
		}
		at := filesystemURL(f) + "/nfs"
		if !x.Enabled {
			page.Body = ui.Card{Body: ui.NewTable(empty("The filesystem is not exported. Over NFS, hosts mount it with nothing to install.", primary("Export over NFS", at+"/allow")))}
			return nil
		}
		rules := ui.NewTable("No network has a rule.", "Network", "Access", "User root", "")
		for _, r := range x.Rules {
			rules.Add(ui.Code(r.Network), []any{cmp.Or(when(r.ReadOnly, "Read"), "Read and write"), when(r.AccessPoint != "", ui.Muted("Only through "+r.AccessPoint))},
				cmp.Or(when(r.Root, "Acts as root"), "Acts as nobody"), buttons(r.Network, danger("Revoke", href(at+"/revoke", "network", r.Network))))
		}
		mount := ui.Command(x.MountCommand)
		if x.MountCommand == "" {
			mount = ui.Note(ui.Warning, "This node does not serve NFS. Ask your operator for the address of one that does.")
		}
		page.Actions = []ui.Link{primary("Allow a network", at+"/allow"), danger("End the export", at+"/revoke")}
		denials := when(len(x.DenyStatements) > 0, ui.Note(ui.Warning, "These statements of the filesystem’s policy may refuse clients, which have no TLS: "+strings.Join(x.DenyStatements, ", ")+"."))
		page.Body = []any{otherStatements(x), denials, ui.Card{Title: "Who may mount it", Body: rules}, ui.Card{Title: "Mount", Body: mount}}
		return nil
	})
}

func otherStatements(x *client.NFSExport) any {
	return when(len(x.OtherStatements) > 0, ui.Note(ui.Warning, "These statements of the filesystem’s policy may admit further clients: "+strings.Join(x.OtherStatements, ", ")+"."))
}

func (v *visit) exportStep(f *client.Filesystem, update client.NFSExportUpdate, command, done string) step {
	return step{command: command, done: done, run: func() error { return failure(v.Admin.UpdateNFSExport(v.ctx, f.ID, update)) }}
}

func allowNFS(v *visit) (*action, error) {
	now, err := v.Admin.GetNFSExport(v.ctx, v.part("fs"))
	if err != nil {
		return nil, err
	}
	fields := []ui.Field{
		needed("network", "Network", "An IP address, or a prefix such as 10.0.0.0/16. A rule that it already has is replaced."),
		toggle("readonly", "Read-only", "", false),
		toggle("root", "Let root act as root", "Otherwise it acts as nobody, who cannot write to a new filesystem.", false),
	}
	if len(now.OtherStatements) > 0 && !now.Enabled {
		trust := toggle("trust", "Also admit the clients that those statements allow", "If you do not want that, change the policy first.", false)
		trust.Required = true
		fields = append(fields, trust)
	}
	intro := []any{ui.P("Every host of the network can mount the filesystem without an access key, and says itself which user it acts for. The traffic is not encrypted."), otherStatements(now)}
	return v.onFilesystem("/nfs", func(f *client.Filesystem) *action {
		return &action{title: "Export over NFS", submit: "Export", intro: intro, fields: fields, plan: func(in *input) step {
			rule := client.NFSRule{Network: in.required("network"), ReadOnly: in.on("readonly"), Root: in.on("root")}
			command := sh("cairn fs nfs create", f.Name, flag("--network", rule.Network), flag("--read-only", rule.ReadOnly), flag("--root", rule.Root), flag("--trust-policy", in.on("trust")))
			update := client.NFSExportUpdate{Enabled: new(true), Allow: []client.NFSRule{rule}, TrustPolicy: in.on("trust")}
			return v.exportStep(f, update, command, "Exported the filesystem to "+rule.Network+".")
		}}
	})
}

func revokeNFS(v *visit) (*action, error) {
	network := v.query("network")
	return v.onFilesystem("/nfs", func(f *client.Filesystem) *action {
		command := sh("cairn fs nfs delete", f.Name, flag("--network", network))
		if network == "" {
			return &action{
				title: "End the export", name: f.Name, loss: "All NFS clients are cut off, and lose what they have not written yet. The rules of all networks are removed.",
				plan: fixed(v.exportStep(f, client.NFSExportUpdate{Enabled: new(false)}, command, "Ended the export.")),
			}
		}
		return &action{
			title: "Revoke the network", name: network, loss: "Its clients are cut off unless another rule admits them, and lose what they have not written yet.",
			plan: fixed(v.exportStep(f, client.NFSExportUpdate{Revoke: []string{network}}, command, "Revoked "+network+".")),
		}
	})
}
