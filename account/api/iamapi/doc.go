// Package iamapi serves the API of AWS IAM: the users, groups, roles, policies, access keys, MFA
// devices and instance profiles of an account. It writes the rows that package iam decides by.
//
// A request sees and changes only the account of its caller. It is authorized with the action of
// its own name and the resource that AWS documents, before it is told whether that exists. An
// operation that returns without having asked is answered with an error and changes nothing.
//
// # Transactions
//
// Each account has a ledger, a row that every change of the account's entities rewrites. An
// operation reads the ledger first, then whatever it needs, all linearizably, and commits its
// changes together with the ledger in one [store.Names.CommitNames]. If that succeeds, no other
// operation came between its first read and its commit, so what it found is still true, also of
// rows that were not there: nobody has attached the policy that it deletes, or made the user
// that fills the quota. Otherwise it runs again. Changes of one account are thus serial, and
// within a process they take turns so as not to run in vain. The commit also expects the
// account's own row unchanged, so nothing is added to an account that is being removed.
//
// A change is durable when it is answered; a crash leaves all of it or none. Attachment counts
// and members of groups are not stored but counted from the rows that name them, so they cannot
// drift. Operations that only read take no turn and may see part of the account before a
// change and part after it.
//
// A group's row is named by its unique id, which is also what its members store: renaming a
// group changes one row however many they are.
//
// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/
package iamapi
