// Package console is the web console, which every node serves on its admin address.
//
// It decides nothing itself. Each screen and action is a call of the admin API or of an AWS API,
// signed with the user's own credentials (package backend), so IAM, quotas and the audit apply as
// they do to any client. A session is a cookie (package session), and only its end is stored (signout.go).
//
// # Screens and actions
//
// routes.go lists every URL. A screen is a function that returns a [ui.Page]. An action returns a
// form and a plan (action.go): GET shows the form, and POST runs the plan. The plan also yields the
// equivalent command line, so that both come from the same input. A step checks before it changes
// anything; chain.go does that for several calls, and bulk.go for many objects. commands.go points
// every command that a page shows at this cluster.
//
// Each route says who is offered it (offers.go), and rendering leaves out the other links. For that the
// console makes a dry run of the route's own call. S3, IAM and KMS have none, so it asks their decision
// (permissions.go), and [backend.Inspector] for quotas and other obstacles. All that can only refuse,
// never permit.
//
// browser.go is the file browser of buckets and filesystems. A request opens a filesystem as a mount
// of the user's, and closes it before it ends.
//
// # Protection
//
// Other hosts must use TLS. Changes are never GET requests, and [http.CrossOriginProtection]
// rejects those of other origins, including other ports of the same host such as that of S3.
// Package ui renders all values as text. An object's bytes leave only as an attachment, or with
// one of a few passive media types, and always in a sandbox (transfer.go).
//
// # Failures
//
// Sign-in without an MFA code and the screens of the cluster need no quorum. Each card of a page loads by itself and
// has a deadline, so one that fails shows its error while the others show their data.
package console
