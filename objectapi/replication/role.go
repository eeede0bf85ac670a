package replication

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/cairn-storage/cairn/internal/s3client"
)

// hold turns a refusal into a reason to wait if the role did not exist when the configuration was
// stored. Such a role is created while versions are pending, and gets its policy only after that.
func (c *Config) hold(err error) error {
	refused, ok := errors.AsType[*refusal](err)
	if !ok || c.Assumes {
		return err
	}
	return fmt.Errorf("waiting until the role allows it or the configuration is stored again: %w", refused.error)
}

// authorize asks for what no request of a transfer would: the job takes keys, metadata and tags
// from the rows, and writes to another store with the key of a target.
func (t *transfer) authorize(ctx context.Context) error {
	role := t.config.Role
	head := s3client.Request{Method: http.MethodHead, Bucket: t.bucket.Name, Key: t.key, Query: url.Values{"versionId": {t.v.ID().String()}}}
	// Other answers than a refusal are about the version: it is a marker, is of SSE-C, or is gone.
	switch _, err := t.client.Do(ctx, head, nil); {
	case s3client.Status(err) == http.StatusForbidden:
		return &refusal{"SrcGetObjectNotPermitted", fmt.Errorf("%s needs s3:GetObjectVersionForReplication and s3:ListBucket on the source", role)}
	case err != nil && s3client.Temporary(err):
		return fmt.Errorf("read the source: %w", err)
	case t.to.Target == "":
		return nil
	}
	action, reason, resource := "s3:ReplicateObject", "DstPutObjectNotPermitted", t.rule.Destination.Bucket+"/"+t.key
	if t.v.Marker {
		action, reason = "s3:ReplicateDelete", "DstDelObjNotPermitted"
	}
	if ok, err := t.Permit(ctx, t.bucket, role, action, resource); ok || err != nil {
		return err
	}
	return &refusal{reason, fmt.Errorf("%s needs %s on %.200s", role, action, resource)}
}
