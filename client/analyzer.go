package client

import "context"

// AnalyzeAccess finds resources that are accessible from outside their account. A
// non-empty account (a name or ID) or arn restricts the analysis.
func (c *Client) AnalyzeAccess(ctx context.Context, account, arn string) (*AccessReport, error) {
	return fetch[AccessReport](ctx, c, newRequest("GET /v1/iam/findings").param("account", account).param("arn", arn))
}

// ExplainAccess evaluates the policies for a hypothetical request.
func (c *Client) ExplainAccess(ctx context.Context, query AccessQuery) (*AccessExplanation, error) {
	return fetch[AccessExplanation](ctx, c, newRequest("POST /v1/iam/explain").json(query))
}

// AccessReport is the result of an analysis, sorted by resource ARN.
type AccessReport struct {
	Examined int             `json:"examined"` // resources
	Findings []AccessFinding `json:"findings"`
	Caveats  []AccessCaveat  `json:"caveats"`
}

// AccessFinding is a grant of access to a principal outside the resource's account.
type AccessFinding struct {
	Resource  string   `json:"resource"`
	Account   string   `json:"account"` // the name of the resource's owner
	Principal string   `json:"principal"`
	Public    bool     `json:"public"` // anyone can act as the principal
	Via       string   `json:"via"`    // such as "statement 2 (Backup)" or "ACL"
	Actions   []string `json:"actions"`

	Resources  []string `json:"resources,omitempty"`
	Conditions []string `json:"conditions,omitempty"`
	Denies     []string `json:"denies,omitempty"`     // Deny statements that may restrict the grant
	BlockedBy  string   `json:"blocked_by,omitempty"` // the setting that disables the grant
}

// AccessCaveat is an aspect of a resource that the analysis did not cover.
type AccessCaveat struct {
	Resource string `json:"resource"`
	Text     string `json:"text"`
}

// AccessQuery is a hypothetical request.
type AccessQuery struct {
	// Principal is the ARN of an account root, user, role or role session; an
	// account's name or ID, for its root; a service principal; or "anonymous".
	Principal string `json:"as"`
	Action    string `json:"action"`
	Resource  string `json:"resource"` // an ARN or "*"
	// ConditionKeys overrides the request's condition keys. By default the request
	// is made now, over TLS, and has no source address.
	ConditionKeys map[string][]string `json:"keys,omitempty"`
}

// AccessExplanation is the decision on an [AccessQuery].
type AccessExplanation struct {
	Allowed      bool               `json:"allowed"`
	ExplicitDeny bool               `json:"explicit_deny"`
	Reason       string             `json:"reason"`
	Notes        []string           `json:"notes"` // factors other than policies
	Policies     []PolicyEvaluation `json:"policies"`
	// DependsOn lists condition keys that policies test and that the query does not give. A request
	// that has them may get another decision.
	DependsOn []string `json:"depends_on,omitempty"`
}

// PolicyEvaluation is the result of one policy for an [AccessQuery].
type PolicyEvaluation struct {
	Kind       string                `json:"kind"` // such as "identity-based policy"
	Name       string                `json:"name"`
	Statements []StatementEvaluation `json:"statements"`
}

// StatementEvaluation is the result of one policy statement.
type StatementEvaluation struct {
	Number  int    `json:"number"` // starting at 1
	Sid     string `json:"sid,omitempty"`
	Effect  string `json:"effect"`
	Applies bool   `json:"applies"`
	Reason  string `json:"why"`
}
