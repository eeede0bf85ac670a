// Package nbdauth makes NBD obey IAM: it says which principal a client's certificate stands
// for ([Authority]), and what that may do with which export ([Exports]).
//
// # Contract
//
//   - A certificate that an operator's authority signed names an account, a user or a role.
//     One that the cluster issued stands for the credentials that asked for it, session policy
//     and all, and is worth nothing once these have expired or were revoked.
//   - To connect to a volume takes [ActionRead]; without [ActionWrite] the export is
//     read-only. A snapshot takes ebs:GetSnapshotBlock. What is another account's does not
//     exist, but for the root of the account root, who may use everything.
//   - A connection is cut within two seconds of losing what it was given. One goroutine for
//     each asks again every second, from this node's copy of the registry: requests pass no
//     check and no lock of this package, and need no root group.
//   - A peer without TLS is nobody and may use everything, unless its listener has refused it
//     ([nbd.Peer.Refusal]).
//
// Nothing is stored. The authority follows from the cluster's key, so what one node issues all
// accept; it is not the one by which nodes know each other.
package nbdauth
