package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// errNoHandler means that package machine has a message that is missing in this file.
var errNoHandler = store.Errorf(store.KindInternal, "dispatch", "the message has no handler")

// applyCommand runs a command's handler, and returns its reply: nil if there is none.
func applyCommand(x machine.Command, c *change) (machine.Wirer, error) {
	switch x := x.(type) {
	case *machine.Format:
		return applyFormat(x, c)
	case *machine.SetLimit:
		return applySetLimit(x, c)
	case *machine.SetUserLimit:
		return applySetUserLimit(x, c)
	case *machine.End:
		return applyEnd(x, c)
	case *machine.Erase:
		return applyErase(x, c)
	case *machine.TakeSnapshot:
		return applyTakeSnapshot(x, c)
	case *machine.DeleteSnapshot:
		return applyDeleteSnapshot(x, c)
	case *machine.SetTrash:
		return applySetTrash(x, c)
	case *machine.EmptyTrash:
		return applyEmptyTrash(x, c)
	case *machine.Restore:
		return applyRestore(x, c)
	case *machine.UpgradeRemovals:
		return applyUpgradeRemovals(x, c)
	case *machine.RestoreName:
		return applyRestoreName(x, c)
	case *machine.CopyDirectory:
		return applyCopyDirectory(x, c)
	case *machine.Spend:
		return applySpend(x, c)
	case *machine.SetRules:
		return applySetRules(x, c)
	case *machine.Pass:
		return applyPass(x, c)
	case *machine.MoveChunk:
		return applyMoveChunk(x, c)
	case *machine.Settle:
		return applySettle(x, c)
	case *machine.Make:
		return applyMake(x, c)
	case *machine.Link:
		return applyLink(x, c)
	case *machine.Remove:
		return applyRemove(x, c)
	case *machine.Rename:
		return applyRename(x, c)
	case *machine.SetAttr:
		return applySetAttr(x, c)
	case *machine.SetXattr:
		return applySetXattr(x, c)
	case *machine.Create:
		return applyCreate(x, c)
	case *machine.MakeUnnamed:
		return applyMakeUnnamed(x, c)
	case *machine.LinkUnnamed:
		return applyLinkUnnamed(x, c)
	case *machine.Batch:
		return applyBatch(x, c)
	case *machine.Delegate:
		return applyDelegate(x, c)
	case *machine.ReserveFiles:
		return applyReserveFiles(x, c)
	case *machine.Commit:
		return applyCommit(x, c)
	case *machine.Follow:
		return applyFollow(x, c)
	case *machine.Next:
		return applyNext(x, c)
	case *machine.MakeReplica:
		return applyMakeReplica(x, c)
	case *machine.Attend:
		return applyAttend(x, c)
	case *machine.Receive:
		return applyReceive(x, c)
	case *machine.Reveal:
		return applyReveal(x, c)
	case *machine.Release:
		return applyRelease(x, c)
	case *machine.Write:
		return applyWrite(x, c)
	case *machine.Punch:
		return applyPunch(x, c)
	case *machine.Shift:
		return applyShift(x, c)
	case *machine.Copy:
		return applyCopy(x, c)
	case *machine.Compact:
		return applyCompact(x, c)
	case *machine.WriteAttr:
		return applyWriteAttr(x, c)
	case *machine.OpenSession:
		return applyOpenSession(x, c)
	case *machine.Renew:
		return applyRenew(x, c)
	case *machine.KeepAlive:
		return applyKeepAlive(x, c)
	case *machine.Protect:
		return applyProtect(x, c)
	case *machine.Touch:
		return applyTouch(x, c)
	case *machine.CloseSession:
		return applyCloseSession(x, c)
	case *machine.Announce:
		return applyAnnounce(x, c)
	case *machine.Reap:
		return applyReap(x, c)
	case *machine.SetLock:
		return applySetLock(x, c)
	case *machine.Lease:
		return applyLease(x, c)
	case *machine.Yield:
		return applyYield(x, c)
	case *machine.Report:
		return applyReport(x, c)
	case *machine.Used:
		return applyUsed(x, c)
	case *machine.Reclaim:
		return applyReclaim(x, c)
	case *machine.Reserve:
		return applyReserve(x, c)
	case *machine.Put:
		return applyPut(x, c)
	case *machine.Drop:
		return applyDrop(x, c)
	case *machine.Stage:
		return applyStage(x, c)
	case *machine.Unstage:
		return applyUnstage(x, c)
	case *machine.Gather:
		return applyGather(x, c)
	case *machine.ClaimCompaction:
		return applyClaimCompaction(x, c)
	case *machine.IndexBlobs:
		return applyIndexBlobs(x, c)
	case *machine.Sweep:
		return applySweep(x, c)
	case *machine.DropCandidates:
		return applyDropCandidates(x, c)
	case *machine.Relocate:
		return applyRelocate(x, c)
	case *machine.Discard:
		return applyDiscard(x, c)
	case *machine.Divide:
		return applyDivide(x, c)
	case *machine.ReserveIn:
		return applyReserveIn(x, c)
	case *machine.Survey:
		return applySurvey(x, c)
	case *machine.Tidy:
		return applyTidy(x, c)
	case *machine.Conclude:
		return applyConclude(x, c)
	case *machine.NFS:
		return applyNFS(x, c)
	}
	return nil, errNoHandler
}

// readQuery runs a query's handler.
func readQuery(x machine.Query, v view) (machine.Wirer, error) {
	switch x := x.(type) {
	case *machine.AskLookup:
		return readLookup(x, v)
	case *machine.AskAttr:
		return readAttr(x, v)
	case *machine.AskEntries:
		return readEntries(x, v)
	case *machine.AskXattrs:
		return readXattrs(x, v)
	case *machine.AskMap:
		return readMap(x, v)
	case *machine.AskFirstMaps:
		return readFirstMaps(x, v)
	case *machine.AskSeek:
		return readSeek(x, v)
	case *machine.AskLock:
		return readLock(x, v)
	case *machine.AskNotices:
		return readNotices(x, v)
	case *machine.AwaitNotices:
		return readAwaitNotices(x, v)
	case *machine.AwaitLong:
		return readAwaitNotices(&x.AwaitNotices, v)
	case *machine.AskSessions:
		return readSessions(x, v)
	case *machine.AskSpace:
		return readSpace(x, v)
	case *machine.AskSpaceAt:
		return readSpaceAt(x, v)
	case *machine.AskUsers:
		return readUsers(x, v)
	case *machine.AskStatus:
		return readStatus(x, v)
	case *machine.AskHoldings:
		return readHoldings(x, v)
	case *machine.AskBelow:
		return readBelow(x, v)
	case *machine.AskSnapshots:
		return readSnapshots(x, v)
	case *machine.AskUpgraded:
		return readUpgraded(x, v)
	case *machine.AskRemovals:
		return readRemovals(x, v)
	case *machine.AskLent:
		return readLent(x, v)
	case *machine.AskReapDue:
		return readReapDue(x, v)
	case *machine.AskFile:
		return readFile(x, v)
	case *machine.AskPaths:
		return readPaths(x, v)
	case *machine.AskStages:
		return readStages(x, v)
	case *machine.AskChanges:
		return readChanges(x, v)
	case *machine.AskReplica:
		return readReplica(x, v)
	case *machine.AskLeft:
		return readLeft(x, v)
	case *machine.AskLoad:
		return readLoad(x, v)
	case *machine.AskLifecycle:
		return readLifecycle(x, v)
	case *machine.AskTransitions:
		return readTransitions(x, v)
	case *machine.AskBacklog:
		return readBacklog(x, v)
	case *machine.ListCandidates:
		return readListCandidates(x, v)
	case *machine.AskBlobUse:
		return readBlobUse(x, v)
	case *machine.AskLayout:
		return readLayout(x, v)
	case *machine.AskNFSMap:
		return readNFSMap(x, v)
	}
	return nil, errNoHandler
}
