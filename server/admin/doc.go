// Package admin serves the admin API of a process over HTTP. routes*.go list the
// routes, and docs/reference/admin-api.md describes them.
//
// Package client is the Go client and defines the request and response types. A
// handler that responds with an engine type, such as health.Status, has a
// counterpart of that type in client; wire_test.go keeps the two identical in JSON.
//
// The API starts before the [Services] that need a quorum, and [Server.Rebuild] makes new handlers
// when one has started.
//
// To add a route, register it with its gate in routes.go or a file beside it, add a method
// to client, and regenerate the reference with
// UPDATE_DOCS=1 go test ./server/admin -run TestAdminAPIReference.
//
// # Authentication
//
// Every route except /healthz and /readyz requires credentials: the bearer token in
// DIR/admin-token (mode 0600), an IAM signature from the root account, or for /metrics the
// metrics token. One port speaks TLS and plain HTTP, and other hosts must use TLS. A dev
// cluster on a loopback address requires no credentials of [Config.LocalUsers], but rejects requests whose Host
// header is not local. Cross-origin requests from browsers are always rejected.
//
// # Authorization
//
// A route's gate (gate.go) says who may call it at all. For a route about the cluster that is the
// whole decision. A route about a bucket, volume, filesystem, key or user only decodes its request:
// its operation, in package manage, takes the caller and authorizes itself.
//
// # Contract
//
// Apart from that, the package makes no decisions of its own: handlers return what node/health
// computes and pass commands on to the services. It owns one listener;
// [Server.Close] closes it and waits for running requests. While the server runs,
// DIR/admin.json holds its address and token.
package admin
