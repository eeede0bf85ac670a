// Package archive reads and writes the stored format of off-site backups, which
// docs/internals/offsite.md describes:
//
//	points/FOLDER/ID          the manifest of a point
//	FOLDER/pages/SERIES-MAC   a page of rows, a list of blobs, or the index of a table
//	FOLDER/blobs/XX/BLOB      a blob or a pack, with its owner
//	FOLDER/damaged/…          an empty mark for a page or a blob that must be replaced
//
// A folder belongs to one cluster in one restore generation. A table is sorted rows with the list of
// their blobs. A point has a chain of tables for each Raft group, in which later rows replace earlier ones.
//
// Every object is encrypted and bound to its name. One that is missing or fails that check gives a
// [Damage]; any other error says nothing about the object. The package keeps no state, and does not
// order writes: its caller stores a manifest after all that it names.
package archive
