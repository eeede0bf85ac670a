package machine

import "github.com/cairn-storage/cairn/store"

// The reasons refine an error's kind. With the kind in brackets, this is the
// whole table that a front end maps to its own codes.
const (
	ReasonBucket  = "bucket"  // [NotFound] the bucket is sealed; [NotEmpty] it has objects
	ReasonKey     = "key"     // [NotFound] no such object; [Invalid], [TooLarge] the key is empty or too long
	ReasonVersion = "version" // [NotFound] no such version; [Invalid] no id of one
	ReasonLocked  = "locked"  // [Denied] by a retention or a legal hold
	ReasonState   = "state"   // [Invalid] the bucket cannot do this as it is
	ReasonLeaving = "leaving" // [Conflict] the object is being renamed into another range; a [Client] waits for that
	ReasonRanges  = "ranges"  // [Invalid] the keys of a command are in two ranges; a [Client] then takes other steps
	ReasonUpload  = "upload"  // [NotFound] no such upload

	ReasonExists   = "exists"   // [Precondition] Cond.Absent
	ReasonETag     = "etag"     // [Precondition] Cond.ETag
	ReasonSize     = "size"     // [Precondition] Cond.Size
	ReasonModified = "modified" // [Precondition] Cond.Modified
	ReasonChanged  = "changed"  // [Conflict] Window.Version is gone; a Stamp is another

	ReasonPart       = "part"        // [Invalid] a listed part does not exist, or has another ETag or checksum
	ReasonPartOrder  = "part-order"  // [Invalid] the list is not ascending
	ReasonPartSmall  = "part-small"  // [Invalid] a part that is not the last is below MinPart
	ReasonPartList   = "part-list"   // [Invalid] the list is empty or too long
	ReasonPartNumber = "part-number" // [Invalid] not 1 to MaxParts; the object has fewer parts
	ReasonObjectSize = "object-size" // [Invalid] the parts' sum is not the expected size

	ReasonChecksum     = "checksum"      // [Invalid] the checksum or its type is not the expected one
	ReasonChecksumType = "checksum-type" // [Invalid] the algorithm has no such type; a part's algorithm is not the upload's

	ReasonReplicated  = "replicated"  // [Precondition] the version of a replica is there already
	ReasonUnversioned = "unversioned" // [Invalid] a replica for a bucket without versioning
	ReasonAhead       = "ahead"       // [Invalid] a replica's time is beyond MaxAhead

	ReasonMetadata  = "metadata"  // [TooLarge] user metadata or headers
	ReasonTags      = "tags"      // [Invalid] too many, too long, empty or doubled
	ReasonObject    = "object"    // [TooLarge] beyond MaxObject or MaxSingle
	ReasonBody      = "body"      // [Invalid] the blobs do not add up to the size
	ReasonPage      = "page"      // [Invalid] a page of a negative length or beyond MaxPage
	ReasonMalformed = "malformed" // [Invalid] a command or query, [Corrupt] a row that does not decode
)

// fail makes the error of a command or query on key.
func fail(op string, key []byte, kind store.ErrKind, reason, hint string) error {
	return &store.Error{Op: op, Kind: kind, Reason: reason, Resource: string(key), Hint: hint}
}
