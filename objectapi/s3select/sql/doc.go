// Package sql parses and evaluates the SQL of S3 Select:
//
//	SELECT * | expression [[AS] name], ...
//	FROM S3Object[path] [[AS] alias]
//	[WHERE condition] [LIMIT n]
//
// [Parse] turns the text into closures; there is no tree. A [Query] is then given
// one record after the other, by one goroutine. It knows nothing of files: the
// reader follows the path behind S3Object, and says what a record is.
//
// NULL and MISSING pass through operators and functions, and conditions have
// three values. A string that meets a number, a boolean or a timestamp is read as
// one; if it is none, arithmetic fails and an ordering is NULL.
//
// # Bounds
//
// The text has at most 256 KiB and nests at most 200 deep. Chains of operators
// are loops, so the stack is bounded by that depth. The work on one record,
// counted in bytes that operators touch and steps that LIKE takes, is bounded
// too, and with it time and memory.
//
// Errors are *s3err.Error with the codes of Select.
//
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/s3-select-sql-reference.html
package sql
