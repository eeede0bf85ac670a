package iam

// The principals of the services that write to buckets.
const (
	LoggingService = "logging.s3.amazonaws.com"         // delivers access logs
	S3Service      = "s3.amazonaws.com"                 // delivers inventories, and replicates
	BatchService   = "batchoperations.s3.amazonaws.com" // runs batch jobs
)

// ServiceCall says which of the cluster's own services acts, and on behalf of what.
// Policies test the latter so that one user cannot turn a service against another.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/confused-deputy.html
type ServiceCall struct {
	Principal   string // such as [LoggingService]
	SourceARN   string // the resource that it works for: aws:SourceArn
	SourceOwner string // the canonical id of that resource's owner; aws:SourceAccount is its account
}

// Identity returns the service as a caller. It has no canonical id and no key: nothing
// that comes over the network can be it.
func (c ServiceCall) Identity() *Identity { return &Identity{DisplayName: c.Principal, Service: &c} }
