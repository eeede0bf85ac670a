// Package route keeps calls off the links between nodes that do not work.
//
// A link works if a probe of several large packets goes there and back. A node probes one peer a
// second, in turn, and at once a peer that has left a call unanswered. A link that fails is probed
// until it works again. Meanwhile:
//
//   - If the probe passes through another peer, all calls take that way, those of Raft too.
//   - Otherwise, if small packets still pass and one end has working links to a majority, the link is
//     closed: all calls fail at once. Heartbeats would keep a node in service that can move no data.
//   - Otherwise calls take their chance, as they do without this package.
//
// A call passes through one peer at most. Its target takes that peer's word for who made the call.
// Nodes trust each other that far anyway, as each has the cluster's key.
package route
