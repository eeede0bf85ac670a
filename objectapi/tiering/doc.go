// Package tiering knows whether an object can be read now: restores of GLACIER
// and DEEP_ARCHIVE, and the access tiers of INTELLIGENT_TIERING.
//
// All of it is a [State] in the version's row (machine.Meta.Tiering). A version
// without one has never been restored and is in the tier of frequent access.
//
// # Restores
//
// Archived data is on disks that can be read at any time. A restore therefore
// copies nothing: it notes from when and until when the version may be read where
// it is. What a request sees follows from the state and the time alone, so a
// restore begins and ends on time whether or not any background work runs; that
// only sends the events and tidies up (see [State.Advance]).
//
// # Tiers
//
// A read notes its day in the state, if that is not there yet. The daily pass of
// package lifecycle asks [State.Wanted] where the version belongs and has it
// moved. Both change the state by compare-and-swap, so a version is not archived
// on the strength of a day of access that has been replaced meanwhile.
//
// The package is pure: it does no I/O and reads no clock.
//
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/API/API_RestoreObject.html,
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/intelligent-tiering-overview.html
package tiering
