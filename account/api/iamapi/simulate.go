package iamapi

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
)

// The simulator asks [iam.Identity.Explain], which is what real requests are decided by. It
// knows only what it is told: it reads neither the policy nor the tags of a resource.

// simulationTime is after how long a page ends, however few results it has.
const simulationTime = time.Second

type contextEntry struct {
	ContextKeyName   string   `valid:"required,min=5,max=256"`
	ContextKeyValues []string `valid:"max=100" each:"max=2048"`
}

type simulation struct {
	PolicyInputList                    []string       `valid:"max=20" each:"min=1,max=131072"`
	PermissionsBoundaryPolicyInputList []string       `valid:"max=1" each:"min=1,max=131072"`
	ActionNames                        []string       `valid:"required,min=1,max=1000" each:"min=3,max=128"`
	ResourceArns                       []string       `valid:"max=1000" each:"min=1,max=2048"`
	ResourcePolicy                     string         `valid:"max=131072"`
	ResourceOwner                      string         `valid:"max=2048"`
	CallerArn                          string         `valid:"max=2048" pattern:"[!-~]+"`
	ContextEntries                     []contextEntry `valid:"max=200"`
	paging
}

type principalSimulation struct {
	PolicySourceArn string `valid:"required,min=20,max=2048" pattern:"[!-~]+"`
	simulation
}

type statementView struct{ SourcePolicyId, SourcePolicyType string }

type boundaryDetail struct{ AllowedByPermissionsBoundary bool }

type resultView struct {
	EvalActionName, EvalResourceName, EvalDecision string
	MatchedStatements                              []statementView
	MissingContextValues                           []string
	PermissionsBoundaryDecisionDetail              *boundaryDetail
}

type simulationOutput struct {
	EvaluationResults []resultView
	paged
}

func simulateCustomPolicy(c *call, in *simulation) (*simulationOutput, error) {
	if err := c.authorize("*", nil); err != nil {
		return nil, err
	}
	if len(in.PolicyInputList) == 0 || in.ResourcePolicy != "" && in.CallerArn == "" {
		return nil, invalidInput("Specify a PolicyInputList. A ResourcePolicy also requires a CallerArn.")
	}
	return c.simulate(in, c.draft(users, "", "simulated"))
}

func simulatePrincipalPolicy(c *call, in *principalSimulation) (*simulationOutput, error) {
	_, word, _, _ := iam.SplitARN(in.PolicySourceArn)
	k := map[string]*kind{users.word: users, groups.word: groups, roles.word: roles}[word]
	if k == nil {
		return nil, invalidInput("The PolicySourceArn must be that of a user, group or role.")
	}
	source := c.byARN(k, in.PolicySourceArn)
	if source == nil {
		return nil, cmp.Or(c.authorize(in.PolicySourceArn, nil), k.missing(in.PolicySourceArn))
	}
	if err := c.authorize(source.arn, c.keysOf(source)); err != nil {
		return nil, err
	}
	return c.simulate(&in.simulation, source)
}

// simulate answers for a user, group or role, with the request's policies beside its own.
func (c *call) simulate(in *simulation, source *entity) (*simulationOutput, error) {
	s := &simulator{types: map[string]statementView{}, keys: iam.Keys{}}
	if err := cmp.Or(s.setCaller(c, in, source), s.setResource(c, in)); err != nil {
		return nil, err
	}
	for _, entry := range in.ContextEntries {
		s.keys[strings.ToLower(entry.ContextKeyName)] = entry.ContextKeyValues
	}
	resources := in.ResourceArns
	if len(resources) == 0 {
		resources = []string{"*"}
	}
	at, err := strconv.Atoi(cmp.Or(in.Marker, "0"))
	if err != nil || at < 0 {
		return nil, invalidInput("The Marker was not returned by this operation.")
	}
	out, began := &simulationOutput{}, time.Now()
	for ; at < len(in.ActionNames)*len(resources); at++ {
		if n := len(out.EvaluationResults); n == in.limit() || n > 0 && time.Since(began) > simulationTime {
			out.paged = paged{true, strconv.Itoa(at)}
			break
		}
		out.EvaluationResults = append(out.EvaluationResults, s.evaluate(in.ActionNames[at/len(resources)], resources[at%len(resources)]))
	}
	return out, nil
}

// simulator has all of the simulated requests but their actions and resources.
type simulator struct {
	who     *iam.Identity
	request iam.Request
	keys    iam.Keys
	types   map[string]statementView // how policies are shown, by the names of their sources
	asked   map[string]bool          // the keys that the last evaluation looked for
}

// setCaller makes the identity.
func (s *simulator) setCaller(c *call, in *simulation, source *entity) (err error) {
	caller := source
	if in.CallerArn != "" {
		if caller = c.byARN(users, in.CallerArn); caller == nil {
			return invalidInput("The CallerArn must be that of a user of this account.")
		}
	}
	p := &iam.Principal{Type: iam.TypeUser, ARN: caller.arn, ID: caller.ID, Tags: caller.Tags, Issuer: caller.Entity, IssuerARN: caller.arn}
	if caller.kind == roles {
		p.Type = iam.TypeAssumedRole
	}
	s.who = &iam.Identity{CanonicalID: c.Who.CanonicalID, DisplayName: c.Who.DisplayName, Principal: p}
	add := func(to *[]iam.Source, id, kind, document string) {
		read := policy.ParseStored
		if kind == "none" { // it comes with the request
			read = policy.ParseNew
		}
		document, cerr := compact(document)
		compiled, perr := read(policy.OfIdentity, []byte(document))
		if perr = cmp.Or(cerr, perr); perr != nil {
			err = invalidInput("The policy %s cannot be read: %v", id, perr)
			return
		}
		name := strconv.Itoa(len(s.types))
		s.types[name], *to = statementView{id, kind}, append(*to, iam.Source{Name: name, Policy: compiled})
	}
	addManaged := func(to *[]iam.Source, arn string) {
		if m := c.byARN(policies, arn); m != nil {
			add(to, m.Name, map[*kind]string{builtIn: "aws-managed", policies: "user-managed"}[m.kind], m.policy.Document())
		}
	}
	holders := []*entity{source}
	if source.kind == users {
		holders = append(holders, c.groupsOf(source)...)
	}
	for _, h := range holders {
		for _, name := range h.inlineNames() {
			add(&p.Policies, h.kind.word+"_"+h.Name+"_"+name, h.kind.word, h.Inline[name])
		}
		for _, arn := range h.Attached {
			addManaged(&p.Policies, arn)
		}
	}
	for i, document := range in.PolicyInputList {
		add(&p.Policies, fmt.Sprint("PolicyInputList.", i+1), "none", document)
	}
	if given := in.PermissionsBoundaryPolicyInputList; len(given) > 0 {
		add(&p.Boundary, "PermissionsBoundaryPolicyInputList.1", "none", given[0])
	} else {
		addManaged(&p.Boundary, source.Boundary)
	}
	return err
}

// setResource notes the policy and the owner of the resources.
func (s *simulator) setResource(c *call, in *simulation) error {
	if in.ResourceOwner != "" {
		account, word, _, ok := iam.SplitARN(in.ResourceOwner)
		if !ok || word != "root" {
			return invalidInput("The ResourceOwner must have the form arn:aws:iam::ACCOUNT:root.")
		}
		if account != c.accountID { // any canonical id but the caller's will do
			s.request.Owner = account
			s.keys.Set("aws:ResourceAccount", account)
		}
	}
	if in.ResourcePolicy == "" {
		return nil
	}
	bound, err := c.api.iam.NewResourcePolicy(c.Context(), policy.OfKey, in.ResourcePolicy) // of the kinds with resources, the largest
	if e := wordError(err); e != nil {
		return invalidInput("The ResourcePolicy cannot be read: %s", e.Message)
	}
	if err == nil {
		s.request.Policy, err = bound.Compile(policy.OfKey)
	}
	return err
}

// Values implements policy.Context.
func (s *simulator) Values(key string) []string {
	s.asked[key] = true
	return s.keys[key]
}

func (s *simulator) evaluate(action, resource string) resultView {
	r := s.request
	r.Action, r.Resource, r.Keys, s.asked = action, resource, s, map[string]bool{}
	e := s.who.Explain(&r)
	v := resultView{EvalActionName: action, EvalResourceName: resource}
	v.EvalDecision = map[policy.Decision]string{policy.Allow: "allowed", policy.Deny: "explicitDeny", policy.Silent: "implicitDeny"}[e.Decision]
	for _, p := range e.Policies {
		shown, said := s.types[p.Name], policy.Silent
		if p.Layer == iam.LayerResource {
			shown = statementView{"ResourcePolicy", "resource"}
		}
		for _, step := range p.Steps {
			if said = max(said, step.Decision); step.Decision != policy.Silent && step.Effect == e.Decision {
				v.MatchedStatements = append(v.MatchedStatements, shown)
			}
		}
		if p.Layer == iam.LayerBoundary {
			v.PermissionsBoundaryDecisionDetail = &boundaryDetail{said == policy.Allow}
		}
	}
	known := s.who.Keys(&r)
	v.MissingContextValues = slices.DeleteFunc(slices.Sorted(maps.Keys(s.asked)), func(key string) bool { return len(known.Values(key)) > 0 })
	return v
}
