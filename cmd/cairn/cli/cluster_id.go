package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"
)

// withClusterID matches ID=VALUE. A directory or a loopback address alone can mean another cluster
// on each host. No address has this form, so a mistyped ID cannot pass for a part of one.
var withClusterID = regexp.MustCompile(`^([^=/:@]*)=(.+)$`)

// identityTime bounds the check of the ID, which a node answers from memory.
const identityTime = 10 * time.Second

// splitClusterID separates a value of --admin from its ID, if it has one. A directory or context
// whose own name has that form keeps its meaning.
func splitClusterID(value string, cs *contexts) (id, at string, found bool) {
	m := withClusterID.FindStringSubmatch(value)
	if m == nil || cs.find(value) != nil {
		return "", value, false
	}
	if st, err := os.Stat(value); err == nil && st.IsDir() {
		return "", value, false
	}
	return m[1], m[2], true
}

// wantedID returns the ID that the selected cluster must have, if the user gave one.
func (g *global) wantedID() (id string, found bool) {
	cs, err := loadContexts()
	if err != nil {
		cs = &contexts{} // connecting reports the error
	}
	id, _, found = splitClusterID(cmp.Or(g.admin, os.Getenv("CAIRN_ADMIN")), cs)
	return id, found
}

func (g *global) wantsID() bool {
	_, found := g.wantedID()
	return found
}

// client finds the cluster, and checks its ID if the user gave one.
func (g *global) client() (*cluster, error) {
	api, err := g.uncheckedClient()
	if err != nil {
		return nil, err
	}
	if err := g.checkID(api); err != nil {
		return nil, err
	}
	return api, nil
}

func (g *global) checkID(api *cluster) error {
	id, found := g.wantedID()
	if !found {
		return nil
	}
	ctx, cancel := context.WithTimeout(cmp.Or(g.interrupted, context.Background()), identityTime)
	defer cancel()
	where := cmp.Or(api.dir, api.URL())
	is, err := api.ClusterIdentity(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("check that this is cluster %q: %w", id, err)
	case is.ID == "" || !strings.EqualFold(id, is.Short()):
		return usagef("this command is for cluster %q, but %s belongs to cluster %q; nothing was changed. Check where you run it", id, where, is.Short())
	}
	return nil
}

// rejectID is for a command that is about to reach a cluster without the admin API, where no ID can be checked.
func (g *global) rejectID(instead string) error {
	if !g.wantsID() {
		return nil
	}
	return usagef("the cluster's ID in --admin or CAIRN_ADMIN cannot be checked with %s; leave the ID out", instead)
}
