// Package catalog says which volumes and snapshots there are, whose they may be
// and what they are called: ids that need no look-up, and entries in the
// cluster's registry.
//
// # What is in the registry
//
//   - A family, which holds a volume, its snapshots and its clones, is an entry
//     of store.NameVolume. It gives the family its namespace. Its owner is the
//     account that made the family.
//   - A guest is an account that may have something in a family that another one
//     made: a clone of a shared snapshot, or the right to make one. Each has an
//     entry of store.NameBlock that is owned by the guest.
//   - A name that a user gave a volume is an entry of store.NameExport. Its
//     attributes hold the volume's id. Names are unique in the cluster.
//
// Nothing here says that a volume exists: that is in the rows of its family
// (package machine), and so is its owner. The registry only leads there. So each
// entry may be ahead of the rows or behind them, as long as these two hold:
//
//   - Whoever owns something in a family, or may use it, made the family or was
//     made its guest before. So [Catalog.Families] misses nothing.
//   - A namespace without an entry is empty for ever: the engine takes its blobs
//     for dead.
//
// # When something dies in between
//
// To make a volume is: family, volume, [Catalog.Keep], name. To delete one is:
// volume, name; a refused deletion then keeps the name. The family goes when
// nothing is left in it, by [Catalog.Tidy].
//
//	after the family       it is empty: Tidy removes it
//	after the volume       nobody was told of it, and it is in its owner's list
//	                       without a name, or goes with the family; a retry with
//	                       a client token names it
//	after its deletion     the name leads nowhere: [Catalog.Resolve] tells what the
//	                       name says, the rows say "no such volume", and Bind and
//	                       Tidy free the name, as a volume's id is never used again
//
// Tidy and the making of a first volume may meet in one family. Tidy marks the
// entry as deleting, looks for contents, and then removes it at the generation of
// the mark; Keep, once the volume is there, takes the mark away, or fails if the
// entry is gone. One of the two always sees the other: if the look was before the
// volume, the mark was too. Nobody is told of a volume that Keep was not sure of.
package catalog
