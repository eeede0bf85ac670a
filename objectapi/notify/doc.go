// Package notify tells targets of what happens in buckets, as S3's event notifications do: the
// configuration, the messages, and their delivery. The protocols are package sinks'.
//
// # The way of an event
//
// The command that changes an object also writes a row into the bucket's outbox, so there is no
// change without its event and no event without its change. A job, on one gateway at a time,
// sorts the outbox by the configuration into a feed for each target, and a courier for each feed
// sends it on. So a target that is away holds up nobody and causes nobody a duplicate.
//
//	what is done                          what follows if the gateway dies behind it
//	change and row are committed          another finds the row when the job is next due
//	the row is copied into the feeds      it is copied again: a duplicate
//	the row is removed from the outbox    nothing: the feeds have it
//	the target acknowledges the message   it is sent again: a duplicate
//	the notice is removed from its feed   nothing
//
// Delivery is thus at least once. An event of a key is first sent only after all before it were
// acknowledged; a duplicate may come later, and has the same id and sequencer.
//
// What a target does not take is tried for [Retention], and a bucket keeps [MaxOwed] events.
// Beyond either the oldest are dropped, which is logged and counted.
//
// # When the configuration changes
//
// Rows are sorted by a configuration that was read linearizably after them, so none is judged by
// one older than itself. Feeds of targets that it does not name are dropped. When it is removed
// the bucket keeps a mark, which makes the job run once more to clear all rows away.
//
// # Goroutines
//
// A run has one for each feed, which end before it does. A [Notifier] has none of its own.
package notify
