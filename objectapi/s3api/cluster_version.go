package s3api

import (
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// requireV4 answers 501 for a feature until the cluster is at version 4, as older nodes do.
func (q *request) requireV4(feature string) error {
	require := q.g.iam.Require
	if require == nil {
		return nil
	}
	err := require(q.ctx(), feature, version.V4)
	if store.ReasonOf(err) == version.Reason {
		return s3err.Msg(s3err.NotImplemented, feature+" needs cluster version 4. Upgrade all nodes, then run `cairn upgrade finalize`.")
	}
	return err
}
