package kube

import (
	"context"
	"net/http"
)

// Selector selects the objects that have all the labels and meet all the requirements.
type Selector struct {
	Labels       map[string]string `json:"matchLabels,omitempty"`
	Requirements []Requirement     `json:"matchExpressions,omitempty"`
}

// Requirement compares a label with a set of values, which must not be empty.
type Requirement struct {
	Key      string   `json:"key"`
	Operator string   `json:"operator"` // In or NotIn
	Values   []string `json:"values"`
}

// Budget is a PodDisruptionBudget of the pod's namespace.
type Budget struct {
	Metadata Metadata   `json:"metadata"`
	Spec     BudgetSpec `json:"spec"`
	Status   struct {
		// Disrupted has the pods whose eviction was granted, until they are seen to terminate.
		Disrupted map[string]string `json:"disruptedPods"`
	} `json:"status"`
}

// BudgetSpec has at most one of the two limits.
type BudgetSpec struct {
	Selector       Selector `json:"selector"`
	MinAvailable   *int     `json:"minAvailable"`
	MaxUnavailable *int     `json:"maxUnavailable"`
}

// Budget returns the PodDisruptionBudget with a name.
func (c *Client) Budget(ctx context.Context, name string) (*Budget, error) {
	b := new(Budget)
	return b, c.Do(ctx, http.MethodGet, c.path("/apis/policy/v1", "poddisruptionbudgets", name), nil, b)
}

// SetBudget changes a PodDisruptionBudget. Unless version is empty, it fails with
// [http.StatusConflict] if that is not the current resource version. Every eviction that the budget
// grants changes the version.
func (c *Client) SetBudget(ctx context.Context, name, version string, spec BudgetSpec) error {
	patch := map[string]any{"metadata": Metadata{ResourceVersion: version}, "spec": spec}
	return c.Do(ctx, http.MethodPatch, c.path("/apis/policy/v1", "poddisruptionbudgets", name), patch, nil)
}
