package admin

import (
	"github.com/cairn-storage/cairn/account/api/cloudtrail"
	"github.com/cairn-storage/cairn/account/api/iamapi"
	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/ec2"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/server/offsite"
	"github.com/cairn-storage/cairn/server/offsite/single"
	"github.com/cairn-storage/cairn/store"
)

// Services are the parts of the process that need a quorum, and so start after the admin API.
// Those that are not running are nil, and their routes respond with 503.
type Services struct {
	Audit      *cloudtrail.Service
	Volumes    *control.Service
	VolumeOps  *volumeops.Service
	NBD        string   // where clients find volumes; empty: nowhere
	SecuredNBD *ec2.NBD // nil: their connections are not encrypted
	Files      *gateway.Files
	Metrics    *metric.DB

	// These start together.
	S3        *gateway.Server
	Lifecycle *lifecycle.Worker
	Entities  *iamapi.API
	Analyzer  *analyzer.Analyzer

	// So do these.
	Offsite  *offsite.Service
	Restores *single.Cluster
}

var (
	errNoVolumes  = &store.Error{Op: "find volumes", Kind: store.KindUnavailable, Hint: "the node is not ready; see `cairn status`"}
	errNoFiles    = &store.Error{Op: "find filesystems", Kind: store.KindUnavailable, Hint: "the node is not ready; see `cairn status`"}
	errNoS3       = &store.Error{Op: "find buckets", Kind: store.KindUnavailable, Hint: "this node is not ready or does not serve S3; try another node"}
	errNoOffsite  = &store.Error{Op: "use the off-site backup", Kind: store.KindUnavailable, Hint: "the node is not ready; see `cairn status`"}
	errNoAnalyzer = &store.Error{Op: "analyze access", Kind: store.KindUnavailable, Hint: "the node's services have not started yet; try again"}
	errNoAudit    = &store.Error{Op: "search audit history", Kind: store.KindUnavailable, Hint: "the node is still starting; see `cairn status`"}
)

func (s Services) volumes() (*control.Service, error) {
	if s.Volumes == nil {
		return nil, errNoVolumes
	}
	return s.Volumes, nil
}

// fileService holds [Services.Files], for the reports about the cluster.
type fileService struct{ *gateway.Files }

func (s fileService) get() (*gateway.Files, error) {
	if s.Files == nil {
		return nil, errNoFiles
	}
	return s.Files, nil
}
