// Package alarm keeps CloudWatch's alarms, each account's apart, evaluates them against static
// thresholds, and tells targets of their changes.
//
// # Rows
//
// An account is a partition of a table (package table). Values are the byte 1 and JSON.
//
//	'a' | name                    an [Alarm]
//	'h' | number                  an [Event]; the last 10,000 are kept, for 30 days
//	'l'                           the ledger: how many there are of the others
//	'm' | target | 0 | number     a message that waits
//
// Every change of an account's rows is one batch on the condition that its ledger is as it was
// read, so changes are serial, whichever processes make them.
//
// # Crashes
//
// A new state, its event and its messages are written together, and only if the alarm is still
// as it was when it was evaluated: two processes that evaluate at once make one change. A message
// is deleted after its target has acknowledged it, so it arrives at least once, always with the
// same id. Who sends the first message of a target's queue reserves it for half a minute, so
// that messages arrive in order, and another process sends it if this one dies.
//
// A [Book] starts no goroutine that outlives a call, and may be used concurrently.
//
// Source: https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/AlarmThatSendsEmail.html
package alarm
