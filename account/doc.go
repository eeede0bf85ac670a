// Package account is the folder of the services that objects, volumes and files share:
// identities, encryption keys, audit and monitoring. It has no code of its own.
//
// It is on floor 3 (see docs/architecture.md) and imports internal and store. It has floors
// of its own, from the top: api; keyops; caller; kms; audit and monitor; iam and table.
//
// Start with iam/doc.go, which describes how every request is authenticated and authorized.
//
// # Cores
//
//	iam             accounts, users, roles, credentials and the authorization decision
//	iam/sigv4       Signature Version 4
//	iam/policy      the policy language
//	iam/managed     the built-in managed policies
//	iam/oidc        verification of OpenID Connect tokens; oidctest issues them for tests
//	iam/saml        verification of SAML responses
//	iam/analyzer    finds external access and explains decisions
//	iam/keysource   finds and renews the access key of a client
//	iam/iamtest     callers with given policies, for tests
//	caller          who asks for an operation, and how the operation authorizes itself
//	keyops          the changes of keys, for callers
//	kms             keys that wrap data keys, with their policies and grants
//	kms/rootkey     the root keys: local, or in Vault
//	audit           audit records; history stores them and trail delivers them to buckets
//	monitor         metrics and alarms; metric stores the points and alarm evaluates them
//	table           sorted rows in the metadata groups, for audit and monitor
//
// # AWS APIs
//
//	api/access      signature check, limits and logging; query and jsonrpc are the wire protocols, accesstest signs
//	api/iamapi      IAM
//	api/federation  the identity provider operations of IAM
//	api/sts         STS
//	api/kmsapi      KMS
//	api/cloudtrail  CloudTrail, and the recorder that all services report to
//	api/cloudwatch  CloudWatch
package account
