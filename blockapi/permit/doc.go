// Package permit says what volumes and snapshots are to IAM: their ARNs and condition keys
// ([Resource]), and asks for them on behalf of a request ([Check]). EC2, the EBS direct APIs
// and NBD share it, so that a policy means the same by every way in. It decides nothing
// itself, and keeps no state.
//
// # Contract
//
//   - An action must be allowed on every resource that a request names, each with its own
//     keys. What a request makes has no id yet: it is "volume/*" or "snapshot/*".
//   - Another account's volume, and its snapshot that is not shared, are treated in every way
//     as ones that do not exist. Who lacks the action is told that, and not whether they do.
//   - Sharing stands in for the owner's policy, for the actions that read a snapshot. The
//     caller's own account must allow them too.
//
// Tags and attributes are those that the resource had when it was asked for: a change of
// them does not stop a request that is under way.
//
// Source: https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazonec2.html
// and list_amazonelasticblockstore.html beside it.
package permit
