package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

var toOperations = link("Operations", "/operations")

func (v *visit) operationsPage(body any, actions ...ui.Link) *ui.Page {
	return &ui.Page{Title: "Operations", Tabs: v.tabs(operationTabs), Actions: actions, Body: body}
}

// change is the plan that the URL asks for.
type change struct {
	client.TopologyChange
	reencode bool
}

func (v *visit) change() change {
	names := func(parameter string) []string {
		return strings.Fields(strings.ReplaceAll(v.query(parameter), ",", " "))
	}
	return change{client.TopologyChange{Drain: names("drain"), Cancel: names("cancel"), With: strings.TrimSpace(v.query("with"))}, v.query("reencode") != ""}
}

func (c change) flags() []string {
	if c.reencode {
		return []string{"--reencode"}
	}
	drain := cmp.Or(when(c.With != "", "--replace"), "--drain")
	return slices.Concat(flag(drain, strings.Join(c.Drain, ",")), flag("--with", c.With), flag("--cancel", strings.Join(c.Cancel, ",")))
}

func (v *visit) estimate(c change) (*client.Plan, error) {
	if c.reencode {
		return v.Admin.PlanReencode(v.ctx)
	}
	return v.Admin.Plan(v.ctx, c.TopologyChange)
}

func showPlan(v *visit) (*ui.Page, error) {
	c := v.change()
	question := ui.Filter("Plan", filled(line("drain", "Drain nodes or disk numbers", ""), v.query("drain")), filled(line("with", "Replace the node with", ""), c.With))
	running := false
	cards := v.cards(
		card{title: "Progress", load: func() (any, error) {
			p, err := v.Admin.PlanProgress(v.ctx)
			if err != nil {
				return nil, err
			}
			running = p.Plan != 0 && !p.Complete
			return planProgress(p), nil
		}},
		card{title: "Next plan", load: func() (any, error) {
			plan, err := v.estimate(c)
			if err != nil {
				return []any{question, ui.Alert(v.explain(err))}, nil
			}
			idle := plan.Slots+len(plan.Replicas)+len(plan.NewPolicies)+len(plan.Reencode)+len(c.Drain)+len(c.Cancel) == 0
			actions := slices.Concat(when(!idle, []ui.Link{primary("Apply this plan", "/operations/apply?"+v.r.URL.RawQuery)}),
				when(plan.CanWiden && !c.reencode, []ui.Link{link("Plan wider erasure codes", "/operations?reencode=on")}))
			if idle {
				return []any{question, ui.P("The cluster is balanced. After you add nodes or disks, this plan moves data onto them."), actions}, nil
			}
			return []any{question, describePlan(plan), actions, ui.Command(sh("cairn plan", c.flags()))}, nil
		}},
	)
	page := v.operationsPage(cards, link("Add nodes", "/operations/join"))
	page.Refresh = when(running, liveEvery)
	return page, nil
}

func planProgress(p *client.PlanProgress) any {
	if p.Plan == 0 {
		return ui.Muted("No plan has been applied.")
	}
	parts := []any{ui.P(fmt.Sprintf("Plan %d has moved %s of %s. ", p.Plan, ui.Count(p.Done), ui.Counted(p.Total, "slot")), pace(p.Pace), when(p.Complete, ui.Badge(ui.Good, "complete")))}
	if !p.Complete {
		parts = append(parts, ui.Progress("Plan", float64(p.Done), float64(p.Total)), ui.List(p.Blockers))
	}
	if r := p.Reencoding; r != nil {
		parts = append(parts, ui.P("Re-encoded "+ui.Count(r.Done)+" of "+ui.Counted(r.Total, "placement group")+". ", pace(r.Pace)), ui.Progress("Re-encoding", float64(r.Done), float64(r.Total)), ui.List(r.Blockers))
	}
	drains := ui.NewTable(nil, "Draining", "State", "")
	for _, d := range p.Drains {
		state := any(ui.Badge(ui.Good, "safe to switch off"))
		if !d.Safe {
			state = []any{ui.Badge(ui.Warning, "still needed"), ui.List(d.Blockers)}
		}
		_, name, _ := strings.Cut(d.Name, " ")
		drains.Add(capital(d.Name), state, buttons("of "+d.Name, link("Cancel the drain", href("/operations/apply", "cancel", name))))
	}
	return append(parts, when(len(p.Drains) > 0, any(drains)))
}

// asClause fits the description of a code, such as "RS(3,3), survives …", into a sentence.
func asClause(code string) string { return strings.Replace(code, ", survives", ", which survives", 1) }

func describePlan(p *client.Plan) any {
	var effects []string
	for _, r := range p.Replicas[:min(len(p.Replicas), pageRows)] {
		effects = append(effects, "the replica of "+r.Group+" on "+r.From+cmp.Or(when(r.To != "", " moves to "+r.To), " is removed"))
	}
	for _, policy := range p.NewPolicies {
		effects = append(effects, "new data uses "+asClause(policy))
	}
	for _, r := range p.Reencode {
		from, _, _ := strings.Cut(r.From, ", ")
		effects = append(effects, fmt.Sprintf("%s on disks in %s are re-encoded to %s in %s", ui.Bytes(r.Bytes), from, ui.Bytes(r.NewBytes), asClause(r.To)))
		if r.FromClass != r.ToClass {
			effects = append(effects, fmt.Sprintf("data of the %s class moves to the %s class", r.FromClass, r.ToClass))
		}
	}
	for _, l := range p.Losses {
		effects = append(effects, fmt.Sprintf("protection is lost: %s will survive %s (as designed: %s)", l.Of, l.After, l.Before))
	}
	disks := ui.NewTable(nil, "Disk", "Node", ">Slots now", ">Slots afterwards")
	for _, d := range p.Disks[:min(len(p.Disks), pageRows)] {
		disks.Add(d.Disk, d.Node, ui.Count(d.Before), ui.Count(d.After))
	}
	return []any{
		ui.P(fmt.Sprintf("It moves %s, about %s, in at least %s. Clients are not interrupted.", ui.Counted(p.Slots, "slot"), ui.Bytes(p.Bytes), ui.Seconds(max(p.MinDuration, 1)))),
		ui.List(effects), when(len(p.Disks) > 0, ui.More("The disks that change", disks)),
	}
}

func applyPlan(v *visit) (*action, error) {
	c := v.change()
	plan, err := v.estimate(c)
	if err != nil {
		return nil, err
	}
	c.AcceptLessProtection = plan.NeedsConsent // the form then runs only after the user has typed the word
	loss := when(plan.NeedsConsent, "The cluster will survive fewer failures than it does now.")
	command := sh("cairn apply", c.flags(), when(plan.NeedsConsent, []string{"--yes"}))
	return &action{title: "Apply the plan", back: toOperations, intro: describePlan(plan), loss: loss, name: when(plan.NeedsConsent, "shrink"), plan: fixed(step{command: command, done: "The plan has started.", run: func() error {
		if c.reencode {
			return failure(v.Admin.ApplyReencode(v.ctx))
		}
		return failure(v.Admin.Apply(v.ctx, c.TopologyChange))
	}})}, nil
}

func createJoinToken(v *visit) (*action, error) {
	var token *client.JoinToken
	return &action{
		title: "Add nodes", submit: "Create a join token", back: toOperations, intro: ui.P("A new node joins with a token. Anybody who has the token can add a node, for one hour."),
		plan: fixed(step{
			command: "cairn node token --valid 1h", done: "The join token",
			result: func() any {
				return []any{ui.Command(token.Token), ui.P("Run this on each new host and paste the token. Then apply the next plan."), ui.Command("cairn join - --config /etc/cairn/node.yaml --once")}
			},
			run: func() (err error) {
				token, err = v.Admin.CreateJoinToken(v.ctx, time.Hour)
				return err
			},
		}),
	}, nil
}
