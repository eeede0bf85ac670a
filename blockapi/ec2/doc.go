// Package ec2 speaks the part of the EC2 Query API that is about volumes and
// snapshots: form parameters in, XML out. It decides nothing: operations are those
// of package volumeops, and this package owns the one table from their errors to EC2's
// codes ([rules]).
//
// # Contract
//
// A request is answered as EC2 answers it, or refused. A parameter that an operation
// does not know is refused too: to ignore it would be to promise what it asks for.
// An operation that refuses its caller is UnauthorizedOperation. With DryRun it ends once
// it is authorized, and the answer is EC2's for "it would have worked".
//
// What a cluster has no use for is answered with what is so: every volume is fast at
// once, there is one region, and instances are the hosts that volumes are attached
// to. docs/reference/compat-ec2.md lists the operations and where they differ.
//
// Owners are the numbers of accounts, as STS tells them.
//
// Sources: https://docs.aws.amazon.com/AWSEC2/latest/APIReference/ and the service
// model that AWS's clients are made of.
package ec2
