package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/cairn-storage/cairn/store"
)

// withClusterID matches ID@VALUE, where ID is the beginning of a cluster's ID. A directory or a
// loopback address alone can mean another cluster on each host.
var withClusterID = regexp.MustCompile(`^([[:xdigit:]]{8,32})@(.+)$`)

// splitClusterID separates a value of --admin from its ID, if it has one. A directory or context
// whose own name has that form keeps its meaning.
func splitClusterID(value string, cs *contexts) (id, at string) {
	m := withClusterID.FindStringSubmatch(value)
	if m == nil || cs.find(value) != nil {
		return "", value
	}
	if st, err := os.Stat(value); err == nil && st.IsDir() {
		return "", value
	}
	return strings.ToLower(m[1]), m[2]
}

// wantedID returns the ID that the selected cluster must have, or "".
func (g *global) wantedID() string {
	cs, err := loadContexts()
	if err != nil {
		cs = &contexts{} // connecting reports the error
	}
	id, _ := splitClusterID(cmp.Or(g.admin, os.Getenv("CAIRN_ADMIN")), cs)
	return id
}

// client finds the cluster, and checks its ID if the user gave one.
func (g *global) client() (*cluster, error) {
	api, err := g.uncheckedClient()
	id := g.wantedID()
	if err != nil || id == "" {
		return api, err
	}
	status, err := api.RecentStatus(cmp.Or(g.interrupted, context.Background()))
	if err != nil {
		return nil, fmt.Errorf("check that this is cluster %s: %w", id, err)
	}
	if status.Cluster == "" {
		return nil, store.Errorf(store.KindUnavailable, "check that this is cluster "+id, "%s belongs to no cluster yet", api.URL())
	}
	if !strings.HasPrefix(status.Cluster, id) {
		return nil, usagef("this command is for cluster %s, but %s belongs to cluster %.*s; nothing was changed. Run it on a node of cluster %[1]s",
			id, cmp.Or(api.dir, api.URL()), len(id), status.Cluster)
	}
	return api, nil
}
