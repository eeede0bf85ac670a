package kube

import (
	"context"
	"net/http"
	"net/url"
	"strings"
)

// Labels that a StatefulSet gives its pods.
const (
	PodNameLabel  = "statefulset.kubernetes.io/pod-name"
	RevisionLabel = "controller-revision-hash"
)

// StatefulSet is a StatefulSet of the pod's namespace.
type StatefulSet struct {
	Metadata Metadata `json:"metadata"`
	Spec     struct {
		Replicas int      `json:"replicas"`
		Selector Selector `json:"selector"`
	} `json:"spec"`
	Status struct {
		ObservedGeneration int64  `json:"observedGeneration"`
		UpdateRevision     string `json:"updateRevision"`
	} `json:"status"`
}

// StatefulSet returns the StatefulSet with a name.
func (c *Client) StatefulSet(ctx context.Context, name string) (*StatefulSet, error) {
	s := new(StatefulSet)
	return s, c.Do(ctx, http.MethodGet, c.path("/apis/apps/v1", "statefulsets", name), nil, s)
}

// Pod is a pod of the pod's namespace.
type Pod struct {
	Metadata Metadata `json:"metadata"`
	Status   struct {
		Conditions []Condition `json:"conditions"`
	} `json:"status"`
}

// Pods returns the pods that have all the labels.
func (c *Client) Pods(ctx context.Context, labels map[string]string) ([]Pod, error) {
	var terms []string
	for key, value := range labels {
		terms = append(terms, key+"="+value)
	}
	var list struct {
		Items []Pod `json:"items"`
	}
	path := "/api/v1/namespaces/" + c.Namespace + "/pods?labelSelector=" + url.QueryEscape(strings.Join(terms, ","))
	err := c.Do(ctx, http.MethodGet, path, nil, &list)
	return list.Items, err
}

// Evict deletes the pod with a name and UID. It fails with [http.StatusTooManyRequests] if the
// pod's disruption budget does not allow that.
func (c *Client) Evict(ctx context.Context, name, uid string) error {
	return c.Do(ctx, http.MethodPost, c.path("/api/v1", "pods", name)+"/eviction", map[string]any{
		"apiVersion": "policy/v1", "kind": "Eviction", "metadata": Metadata{Name: name},
		"deleteOptions": map[string]any{"preconditions": Metadata{UID: uid}},
	}, nil)
}
