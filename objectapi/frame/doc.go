// Package frame is how the bytes of an object lie in one blob: compressed or not, and
// sealed or not. It is pure computation; keys come from package sse.
//
// A body is cut into runs of at most [Max] bytes. Each run is stored by itself, in a blob or
// in its row, and the row has a [Frame] for it. With the frame, the [Place] and the object's
// [Key] a blob is opened without any other, so it can be copied to another blob as it is, or
// be encoded anew alone.
//
// # Sealing
//
// The payload (the run, or its zstd frame) is cut into chunks of 64 KiB, each followed by its
// tag of AES-256-GCM. A range of a run that is not compressed needs only its own chunks.
//
//	key    XAES-256-GCM's derivation from the object's key and the frame's salt
//	nonce  u32 number of the chunk | u8 1 for the blob's last chunk | 7 zero bytes
//	bound  u16 part | u64 offset in the part | u8 1 for the part's last blob | u32 size | u8 codec
//
// The salt is drawn for every sealing, so no nonce is used twice under a key when a part is
// uploaded again or a blob is encoded anew. The object's key is drawn for one version. So a
// chunk opens only in its version, part, blob and position, and neither a blob nor a part can
// lose its end unnoticed. Which parts make up a multipart object is said by rows alone.
package frame
