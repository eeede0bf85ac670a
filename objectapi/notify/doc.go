// Package notify tells targets of what happens in buckets, as S3's event notifications do.
package notify
