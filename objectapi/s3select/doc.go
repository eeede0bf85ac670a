// Package s3select answers SelectObjectContent: it runs one SQL statement over one
// object in CSV, JSON or Parquet and writes the result as an event stream.
//
// [Parse] checks a request. [Select.Run] parses its SQL (package sql), reads the
// object by ranges, passes each record to the query and each result to the stream,
// all on the caller's goroutine. The package knows neither HTTP nor the store.
//
// # Failure
//
// Nothing is written until there are 256 KiB of results, a few seconds have
// passed, or the end has come, so most errors can still be answered with a status.
// For a later one there is [WriteError]. A stream is complete only with its End.
//
// # Bounds
//
// Neither the query nor the object is trusted. A select holds one record of at
// most 1 MiB, nested at most 100 deep, and about [Select.Memory] in all. Compressed
// text may inflate 2,000 times, which is more than GZIP can. A select ends with its
// context, and after an hour.
//
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_SelectObjectContent.html
package s3select
