// Package catalog says which shared filesystems there are, whose they are and what
// they are called, makes them and deletes them, and sees to those that nobody has
// mounted.
//
// A filesystem is an entry of store.NameFilesystem in the cluster's registry, which
// gives it its namespace, and the rows of package machine in that. Names are unique in
// the cluster. The id follows from the namespace.
//
// # When something dies in between
//
// To make a filesystem is: entry, root directory. To delete one is: the command that
// ends it, the mark of the entry, its rows step by step, the entry. The first command
// decides, and refuses if the filesystem is mounted; then it is gone for everybody.
//
//	after the entry        it has no root: who makes it again, or [Catalog.Tidy], makes one
//	after the end          nobody was told, and nobody can use it: Tidy marks the entry
//	among the rows         the name is taken still: Tidy begins again, and finds less
//	before the entry goes  there are no rows: Tidy removes it
//
// An entry goes only when nothing is left in its namespace, as the engine takes the
// blobs of a namespace without one for dead.
//
// # Sweeping
//
// Mounts remove what nobody can reach any more: files without a name, and what silent
// sessions held. Where there is no mount, or the only one died, Tidy does. Every process
// runs [Catalog.Run]; the rows say when somebody last did it, so that one of them does.
//
// # Recovery points
//
// Every process runs [Catalog.RunBackups]. The snapshot of a day is named after the day, and the rows
// refuse a name twice: so there is one, however many try and whoever dies, and no other state.
package catalog
