// Package remote serves the engine's store to processes that are not nodes: mounts of shared
// filesystems. [Server] runs at a node and serves the clients of the top-level package remote, of which
// there may be thousands, and none is trusted.
//
// # Who may what
//
// A client signs in with an access key or temporary credentials (Signature Version 4, as
// clients of Amazon EFS do) for one filesystem; package guard decides. It gets a token that
// lasts 5 minutes and is renewed. The token says who he is, and each node decides by the
// policies again when its last decision is a second old. One that is refused then signs in
// again, with whatever credentials he has by now.
//
// The node shows a certificate of the cluster's CA, whose
// fingerprint the client was given, before the client sends anything. With the token comes the data
// key of an encrypted filesystem; see docs/internals/encryption.md.
//
// No call names a namespace: it is the one in the token. So there are no words for
// what belongs to others, but for blobs, whose ids can be guessed:
//
//   - A blob that is read must have been written for the filesystem. The engine
//     keeps the owner beside every shard, and the node asks for it the first time it
//     is asked for the blob, while the bytes are on their way.
//   - A receipt that comes with a command must be one that a node gave to this
//     filesystem, unchanged. It has a seal for that. Otherwise a client could have a
//     row of its own refer to another's blob, or deny what shards are owed.
//
// Commands that make, limit or end a filesystem are refused, whoever sends them: they come
// from within the cluster, which asks who may.
//
// Tokens and seals are made with the cluster's key, so a node remembers no client
// and any node will do.
//
// # Overload
//
// A slow cluster must not get more work for being slow. The node tells a client twice a second that its
// call is in progress, so the client opens no connections to find out whether the node hangs. A call that
// breaks off costs no sign-in. The mounts of a filesystem share their reap commands at each node.
//
// # Commands take effect once
//
// A command is named (client, seq), as those of nodes are, and keeps its name when
// it is sent again, to whichever node; the group that runs it knows what it has
// run. The number of the client follows from the account, the filesystem and a secret
// of the client's: nobody can take another's, and it stays through renewals. Groups
// remember a client for 24 hours after its last command, and a call is repeated
// for 12 at most, if its context does not end before. So:
//
//	who dies                          what the client does           effect
//	the node, before the command      sends it to another            once
//	the node, after the commit        the same; gets the reply       once
//	the node, in a Put                puts anew; an orphan is left   collected in a day
//	a quorum, for 12 hours            KindTimeout                    once or not at all
//	the client                        –                              once or not at all
//
// A process can go on in the place of another one, as the same client: it is told the secret, and
// names its commands behind those of the other. See Continue of the client.
//
// # Bytes
//
// Calls go over HTTP/1.1, a connection for each that runs, and not over the fabric.
// gRPC reads a message before it can be refused, keeps that of an answer until the
// client has taken it, and never gives it back if the connection breaks: among
// nodes that is rare, but anybody could do it here. So a payload is read, once its
// sender is known, straight into the buffer that it is encoded in, and an answer
// belongs to the handler until it was written. All calls of a node together have
// bounded memory, and who sends or takes less than 256 KiB a second is hung up on
// after 10 seconds.
//
// A call of a filesystem whose throughput is limited waits for its turn (package qos) before its
// payload is read, and takes no memory of the node until then. Its client hears every 3 seconds that
// it waits, or it would try another node.
//
// The client compares the crc32c of all that it reads, with the node's and, for a
// whole blob, with that in its reference; and that of what it wrote with the one in
// the receipt. What does not fit is asked of another node, and is then an error.
//
// # Reads of what is deleted
//
// While the cluster is short of space, a blob is deleted seconds after its last reference,
// and a client that misses it reads the file's map again. Otherwise
// nothing is deleted within 15 minutes of its last reference. A read that lasts a
// minute is therefore announced afterwards, with the time of its beginning, at two
// nodes, and again each minute; a node believes it for 4. A client that reaches none
// for longer than that loses what it reads, once it is deleted, as one does that is
// silent. What any client can do to all others is to say that it reads, which holds
// deletions back for 24 hours at most.
package remote
