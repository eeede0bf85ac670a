package rpc

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	pb "github.com/cairn-storage/cairn/proto"
)

func eachCall(visit func(name string, m protoreflect.MethodDescriptor, call *pb.CallOptions)) {
	protoregistry.GlobalFiles.RangeFilesByPackage("cairn", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			methods := file.Services().Get(i).Methods()
			for j := range methods.Len() {
				m := methods.Get(j)
				name := strings.TrimPrefix(string(m.FullName()), "cairn.")
				visit(name, m, proto.GetExtension(m.Options(), pb.E_Call).(*pb.CallOptions))
			}
		}
		return true
	})
}

func readFile(t *testing.T, path string) string {
	text, err := os.ReadFile("../../" + path)
	require.NoError(t, err)
	return string(text)
}

func TestReleasedCallsKeepTheirNumbersAndLayouts(t *testing.T) {
	declared := map[string]bool{}
	eachCall(func(name string, m protoreflect.MethodDescriptor, call *pb.CallOptions) {
		line := fmt.Sprintf("%#04x %s %s/%s %s/%s\n", call.Number, name, m.Input().Name(), call.Request, m.Output().Name(), call.Reply)
		declared[line] = true
	})
	for line := range strings.Lines(readFile(t, "proto/testdata/released-calls.txt")) {
		require.True(t, declared[line], "released nodes make this call: %s", line)
	}
}

func TestArchitectureListsTheCallsOnPlainStreams(t *testing.T) {
	var declared []string
	eachCall(func(name string, _ protoreflect.MethodDescriptor, call *pb.CallOptions) {
		if call.PlainStream {
			declared = append(declared, "`"+name+"`")
		}
	})
	_, section, _ := strings.Cut(readFile(t, "docs/architecture.md"), "\n## Calls between nodes\n")
	section, _, _ = strings.Cut(section, "\n## ")
	require.ElementsMatch(t, declared, regexp.MustCompile("`[A-Z]\\w+\\.[A-Z]\\w+`").FindAllString(section, -1))
}
