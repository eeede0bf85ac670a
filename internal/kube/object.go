package kube

import "net/url"

// Metadata is the metadata of an object.
type Metadata struct {
	Name              string            `json:"name,omitempty"`
	UID               string            `json:"uid,omitempty"`
	ResourceVersion   string            `json:"resourceVersion,omitempty"`
	Generation        int64             `json:"generation,omitempty"`
	DeletionTimestamp string            `json:"deletionTimestamp,omitempty"`
	Labels            map[string]string `json:"labels,omitempty"`
}

// path returns the path of an object in the pod's namespace.
func (c *Client) path(api, resource, name string) string {
	return api + "/namespaces/" + c.Namespace + "/" + resource + "/" + url.PathEscape(name)
}
