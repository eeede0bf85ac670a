// Package inventory writes reports of what a bucket holds into another bucket,
// daily or weekly, in the files and folders that AWS's S3 Inventory has:
//
//	prefix/source/id/data/<uuid>.csv.gz or .parquet
//	prefix/source/id/hive/dt=2026-12-25-00-00/symlink.txt
//	prefix/source/id/2026-12-25T00-00Z/manifest.json
//	prefix/source/id/2026-12-25T00-00Z/manifest.checksum
//
// A report is not a snapshot: it has each version that exists from its beginning
// to its end once, and may have those that come or go meanwhile.
//
// Files are written by S3 requests of the service s3.amazonaws.com, so the
// destination's policy must allow them, and its encryption and events apply.
//
// # Crashes
//
// The [Worker] is a job of the source bucket (package jobs) and writes its reports
// one after the other. The state of its turn says when each is due, and how far
// the one under way has come.
//
//	step                               what the next holder does if this one dies then
//	saves the report's beginning       lists from the first key
//	writes a data file                 writes it again; if it differs now, the first is in no manifest
//	saves the file and the cursor      goes on behind the cursor
//	writes symlink, manifest, checksum writes the same three again
//	saves when the next is due         nothing
//
// A data file is named by its contents, so one who has lost the turn without
// knowing it cannot spoil another's file; and since a manifest is made from saved
// state, both would write the same (unless the report has more files than a turn
// can list). manifest.checksum comes last: where it is, the report is whole.
//
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/storage-inventory.html
package inventory
