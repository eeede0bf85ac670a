package root

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// fsm is the root group's state machine. Everything it
// decides on is in the rows.
type fsm struct {
	feed *feed // tells watchers what changed; no command depends on it
}

// Fork implements [raftgroup.Forker].
func (*fsm) Fork() raftgroup.Applier { return &fsm{feed: newFeed()} }

// change is the view a command has: it writes rows and, if it wrote any, the
// next epoch with them.
type change struct {
	tx    *raftgroup.Txn
	at    store.Time
	wrote bool
}

// Apply runs one RootCommand and returns its encoded reply.
func (f *fsm) Apply(tx *raftgroup.Txn, at store.Time, cmd []byte) ([]byte, error) {
	if len(cmd) == 0 || cmd[0] != rowFormat {
		return nil, &store.Error{Op: "root command", Kind: store.KindUnknownFormat, Resource: fmt.Sprintf("% x", head(cmd))}
	}
	var c pb.RootCommand
	if err := proto.Unmarshal(cmd[1:], &c); err != nil {
		return nil, store.Errorf(store.KindInvalid, "root command", "%w", err)
	}
	ch := &change{tx: tx, at: at}
	reply, err := ch.run(&c)
	if err != nil {
		return nil, err
	}
	if ch.wrote {
		if err := ch.bumpEpoch(); err != nil {
			return nil, err
		}
	}
	if reply == nil {
		return nil, nil
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(reply)
}

func head(b []byte) []byte { return b[:min(len(b), 1)] }

// run dispatches. A command this version does not know decodes to nil.
func (ch *change) run(c *pb.RootCommand) (proto.Message, error) {
	switch c := c.Cmd.(type) {
	case *pb.RootCommand_Init:
		return nil, ch.init(c.Init)
	case *pb.RootCommand_Register:
		return ch.register(c.Register)
	case *pb.RootCommand_NextWriter:
		return ch.nextWriter(c.NextWriter.GetSpare())
	case *pb.RootCommand_Form:
		return nil, ch.form(c.Form)
	case *pb.RootCommand_SetPgs:
		return nil, ch.setPGs(c.SetPgs)
	case *pb.RootCommand_SetDisk:
		return nil, ch.setDisk(c.SetDisk)
	case *pb.RootCommand_SetGroup:
		return nil, ch.setGroup(c.SetGroup)
	case *pb.RootCommand_RemoveNodes:
		return nil, ch.removeNodes(c.RemoveNodes.GetNodes())
	case *pb.RootCommand_UsedFallbacks:
		return nil, ch.setUsedFallbacks(c.UsedFallbacks.GetPgs())
	case *pb.RootCommand_RecordBackup:
		return nil, ch.recordBackup(c.RecordBackup)
	case *pb.RootCommand_Finalize:
		return nil, ch.finalize(c.Finalize)
	case *pb.RootCommand_RotateCa:
		return nil, ch.rotateCA(c.RotateCa)
	case *pb.RootCommand_RetireCa:
		return nil, ch.retireCA(c.RetireCa)
	case *pb.RootCommand_ApplyPlan:
		return nil, ch.applyPlan(c.ApplyPlan)
	case *pb.RootCommand_StepPlan:
		return nil, ch.stepPlan(c.StepPlan)
	case *pb.RootCommand_AcceptRestore:
		return nil, ch.acceptRestore()
	case *pb.RootCommand_BeginGeneration:
		return nil, ch.beginGeneration(c.BeginGeneration)
	case *pb.RootCommand_Import:
		return nil, ch.importPart(c.Import)
	case *pb.RootCommand_ChangeRange:
		return ch.changeRange(c.ChangeRange)
	case *pb.RootCommand_ReplaceRanges:
		return nil, ch.replaceRanges(c.ReplaceRanges)
	case *pb.RootCommand_AddGroup:
		return nil, ch.addGroup(c.AddGroup)
	case *pb.RootCommand_CreateName:
		return ch.createName(c.CreateName.GetName())
	case *pb.RootCommand_UpdateName:
		return ch.updateName(c.UpdateName)
	case *pb.RootCommand_DeleteName:
		return nil, ch.deleteName(c.DeleteName)
	case *pb.RootCommand_CommitNames:
		return nil, ch.commitNames(c.CommitNames.GetChanges())
	}
	return nil, &store.Error{
		Op: "root command", Kind: store.KindUnknownFormat, Resource: "a command of a newer version",
		Hint: "upgrade this node",
	}
}

func (ch *change) put(key []byte, m proto.Message) {
	ch.tx.Put(key, EncodeRow(m))
	ch.wrote = true
}

// get reads a row into m; ok is false if there is none.
func (ch *change) get(key []byte, m proto.Message) (ok bool, err error) {
	return getRow(ch.tx, key, m)
}

func getRow(rows raftgroup.Rows, key []byte, m proto.Message) (ok bool, err error) {
	v, ok, err := rows.Get(key)
	if err != nil || !ok {
		return false, err
	}
	return true, decodeRow(v, m)
}

func (ch *change) epoch() (uint64, error) {
	v, ok, err := ch.tx.Get(keyEpoch)
	if err != nil || !ok {
		return 0, err
	}
	return binary.BigEndian.Uint64(v), nil
}

func (ch *change) bumpEpoch() error {
	epoch, err := ch.epoch()
	if err != nil {
		return err
	}
	ch.tx.Put(keyEpoch, binary.BigEndian.AppendUint64(nil, epoch+1))
	return nil
}

// counters reads the counters, runs f on them and writes them back.
func (ch *change) counters(f func(*pb.CountersRow)) error {
	var c pb.CountersRow
	if _, err := ch.get(keyCounters, &c); err != nil {
		return err
	}
	f(&c)
	ch.put(keyCounters, &c)
	return nil
}

// init makes the cluster; doing it again with the same id changes nothing.
func (ch *change) init(row *pb.ClusterRow) error {
	var old pb.ClusterRow
	ok, err := ch.get(keyCluster, &old)
	if err != nil {
		return err
	}
	if ok && !bytes.Equal(old.ClusterId, row.ClusterId) {
		return store.Errorf(store.KindExists, "init cluster", "it is cluster %x already", old.ClusterId)
	}
	if ok {
		return nil
	}
	ch.put(keyCluster, row)
	if row.Importing {
		return ch.beginImport(store.Era(row.Era))
	}
	return nil
}

func (ch *change) nextWriter(spare uint32) (proto.Message, error) {
	reply := &pb.WriterReply{}
	err := ch.counters(func(c *pb.CountersRow) {
		reply.Writer = c.Writer + 1
		c.Writer = reply.Writer + spare
	})
	return reply, err
}
