// Package remote is the engine's store for a process that is not a node: a mount of a shared
// filesystem. A [Client] sends each call to a node over HTTPS, and repeats it until it has taken
// effect once. Package server/remote answers the calls, describes the protocol and tests both ends.
//
// # Which node
//
// A client uses one of the nodes that it was given, such as the mount target of its zone. That tells it
// of a standby in each zone, its own first. A call that fails goes to the next node, and takes the
// client along; from a standby it returns within half a minute of when a given node serves again.
//
// # Map of the folder
//
// The folder is on floor 3 (see docs/architecture.md), and knows neither the engine nor a service.
//
//	protocol  the paths, framing and limits that both ends share
package remote
