package inventory

import (
	"context"
	"crypto/md5"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/s3client"
)

// manifest is manifest.json.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-inventory-location.html
type manifest struct {
	SourceBucket      string         `json:"sourceBucket"`
	DestinationBucket string         `json:"destinationBucket"`
	Version           string         `json:"version"`
	CreationTimestamp string         `json:"creationTimestamp"`
	FileFormat        string         `json:"fileFormat"`
	FileSchema        string         `json:"fileSchema"`
	Files             []manifestFile `json:"files"`
}

type manifestFile struct {
	Key  string `json:"key"`
	Size int    `json:"size"`
	MD5  string `json:"MD5checksum"`
}

// publish writes what tells readers of the data files.
func (r *report) publish(ctx context.Context) error {
	to, began := &r.Destination.S3, r.state.Current.Began.Std().UTC()
	m := manifest{
		SourceBucket: r.source.Name, DestinationBucket: to.ARN, Version: "2016-11-30",
		CreationTimestamp: strconv.FormatInt(began.UnixMilli(), 10),
		FileFormat:        to.Format, FileSchema: r.format.schema(r.columns), Files: []manifestFile{},
	}
	symlink := []byte{}
	for _, f := range r.state.Current.Files {
		m.Files = append(m.Files, manifestFile{r.keyOf(f), f.Size, hex.EncodeToString(f.MD5)})
		symlink = fmt.Appendf(symlink, "s3://%s/%s\n", to.bucket(), r.keyOf(f))
	}
	doc, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}
	if err := r.put(ctx, r.folder()+"hive/dt="+began.Format("2006-01-02-15-04")+"/symlink.txt", "text/plain", symlink); err != nil {
		return err
	}
	dated := r.folder() + began.Format("2006-01-02T15-04Z/")
	if err := r.put(ctx, dated+"manifest.json", "application/json", doc); err != nil {
		return err
	}
	return r.put(ctx, dated+"manifest.checksum", "text/plain", fmt.Appendf(nil, "%x", md5.Sum(doc)))
}

// put writes an object to the destination.
func (r *report) put(ctx context.Context, key, contentType string, body []byte) error {
	to := &r.Destination.S3
	header := http.Header{"Content-Type": {contentType}}
	to.setHeaders(header)
	service := iam.ServiceCall{Principal: iam.S3Service, SourceARN: r.source.ARN(), SourceOwner: r.source.Owner}
	client := s3client.Client{Transport: r.w.Transport(service.Identity())}
	_, err := client.Do(ctx, s3client.Request{Method: http.MethodPut, Bucket: to.bucket(), Key: key, Header: header, Document: body}, nil)
	if err != nil {
		return fmt.Errorf("put s3://%s/%s: %w", to.bucket(), key, err)
	}
	return nil
}

func (d *Destination) setHeaders(h http.Header) {
	h.Set("X-Amz-Acl", "bucket-owner-full-control") // the policy in AWS's guide tests for it
	if d.Account != "" {
		h.Set("X-Amz-Expected-Bucket-Owner", d.Account)
	}
	switch e := d.Encryption; {
	case e == nil:
	case e.KMS != nil:
		h.Set("X-Amz-Server-Side-Encryption", "aws:kms")
		h.Set("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", e.KMS.KeyID)
	default:
		h.Set("X-Amz-Server-Side-Encryption", "AES256")
	}
}
