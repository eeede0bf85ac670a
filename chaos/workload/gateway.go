package workload

import (
	"bytes"
	"context"
	"fmt"
	"io"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/testproc"
)

// Object is an object that is written once. Its bytes follow from its value and size.
type Object struct {
	Bucket, Key string
	Value       history.Value
	Size        int
}

func (o Object) size(history.Value) int { return o.Size }

func (o Object) String() string { return fmt.Sprintf("%s/%s (%d bytes)", o.Bucket, o.Key, o.Size) }

// Gateway makes single S3 requests through one node, outside of the history.
type Gateway struct {
	Node *testproc.Node
	s3   *s3.Client
}

// NewGateways returns a gateway for each of the nodes. They keep no connection open.
func NewGateways(c *testproc.Cluster, nodes []*testproc.Node) (gateways []Gateway, err error) {
	keys, err := c.Keys()
	if err != nil {
		return nil, err
	}
	for _, n := range nodes {
		gateways = append(gateways, Gateway{n, s3Client(n, keys, false)})
	}
	return gateways, nil
}

// gatewayTime is how long a Gateway waits for a response. It outlasts the time in which a node
// reports a missing quorum.
const gatewayTime = 2 * requestTime

// CreateBucket makes a bucket unless it exists.
func (g Gateway) CreateBucket(ctx context.Context, bucket string) error {
	ctx, cancel := context.WithTimeout(ctx, gatewayTime)
	defer cancel()
	_, err := g.s3.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: &bucket})
	if hasCode(err, "BucketAlreadyOwnedByYou") {
		return nil
	}
	return g.failed(err)
}

// List returns the first thousand keys of a bucket.
func (g Gateway) List(ctx context.Context, bucket string) (keys []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, gatewayTime)
	defer cancel()
	out, err := g.s3.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: &bucket})
	if err != nil {
		return nil, g.failed(err)
	}
	for _, o := range out.Contents {
		keys = append(keys, aws.ToString(o.Key))
	}
	return keys, nil
}

// Put writes an object.
func (g Gateway) Put(ctx context.Context, o Object) error {
	ctx, cancel := context.WithTimeout(ctx, gatewayTime)
	defer cancel()
	_, err := g.s3.PutObject(ctx, &s3.PutObjectInput{Bucket: &o.Bucket, Key: &o.Key, Body: bytes.NewReader(content(o, o.Value))})
	return g.failed(err)
}

// Verify reads an object and compares its bytes. The error is [ErrWrongData] if the node responds
// that the object is absent, or with other bytes.
func (g Gateway) Verify(ctx context.Context, o Object) error {
	ctx, cancel := context.WithTimeout(ctx, gatewayTime)
	defer cancel()
	out, err := g.s3.GetObject(ctx, &s3.GetObjectInput{Bucket: &o.Bucket, Key: &o.Key})
	if hasCode(err, "NoSuchKey") {
		return g.failed(fmt.Errorf("%w: NoSuchKey", ErrWrongData))
	}
	if err != nil {
		return g.failed(err)
	}
	defer out.Body.Close()
	b, err := io.ReadAll(out.Body)
	if err == nil && !bytes.Equal(b, content(o, o.Value)) {
		err = ErrWrongData
	}
	return g.failed(err)
}

func (g Gateway) failed(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("through %s: %w", g.Node.Name, err)
}
