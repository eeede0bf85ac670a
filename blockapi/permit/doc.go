// Package permit says what volumes and snapshots are to IAM: their ARNs and condition keys
// ([Resource]). Package volumeops and NBD share it. It decides nothing itself, and keeps no state.
//
// Sharing a snapshot stands in for the owner's policy, for the actions that read it. The caller's
// own account must allow them too.
package permit
