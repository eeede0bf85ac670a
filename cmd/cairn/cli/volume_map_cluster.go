package cli

import (
	"context"
	"os"
	"path/filepath"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/blockapi/mapd"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// selectedCluster implements [mapd.Cluster] with --admin, CAIRN_ADMIN and the saved contexts.
type selectedCluster struct{ *global }

func (g selectedCluster) Connect() (*mapd.Admin, error) {
	api, err := g.uncheckedClient()
	_, at, _ := splitClusterID(os.Getenv("CAIRN_ADMIN"), &contexts{})
	if g.admin == "" && filepath.IsAbs(at) && exitCode(err) == exitUsage {
		err = store.Errorf(store.KindUnavailable, "find the cluster", "no server is running in %s", at)
	}
	if err == nil {
		err = g.checkID(api)
	}
	if err != nil {
		return nil, err
	}
	return &mapd.Admin{Client: api.Client, S3: api.s3, Local: isThisHost(api.URL())}, nil
}

func (selectedCluster) ConnectIn(dir string) (*client.Client, error) {
	api, err := clusterIn(dir)
	if err != nil {
		return nil, err
	}
	return api.Client, nil
}

// Key prefers the credentials of a context, as the admin API does.
func (g selectedCluster) Key(ctx context.Context) (key keysource.Source, err error) {
	saved, err := g.savedLogin()
	switch {
	case err != nil:
	case saved == nil:
		key, _, err = keysource.Search{Dir: g.NodeDir()}.Find(ctx)
	default:
		key, _, err = saved.key(ctx, "")
	}
	return key, err
}

func (g selectedCluster) NodeDir() string {
	cs, err := loadContexts()
	if err != nil {
		return ""
	}
	at, _ := g.locate(cs)
	st, err := os.Stat(at)
	if cs.find(at) != nil || err != nil || !st.IsDir() {
		return ""
	}
	return at
}
