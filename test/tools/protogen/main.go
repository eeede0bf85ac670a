// Command protogen generates the Go code of the .proto files in a directory. It needs no
// protoc, so its output depends only on the versions in this module's go.mod.
//
//	protogen [-check] DIR
//
// Messages go beside their files, and the methods of services to node/rpc.
// With -check it writes nothing, and fails if a generated file is out of date.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/bufbuild/protocompile"
	gengo "google.golang.org/protobuf/cmd/protoc-gen-go/internal_gengo"
	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/pluginpb"
)

func main() {
	check := flag.Bool("check", false, "compare the generated files instead of writing them")
	flag.Parse()
	if flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: protogen [-check] DIR")
		os.Exit(2)
	}
	if err := run(flag.Arg(0), *check); err != nil {
		fmt.Fprintln(os.Stderr, "protogen:", err)
		os.Exit(1)
	}
}

func run(dir string, check bool) error {
	files, err := generate(dir)
	if err != nil {
		return err
	}
	existing, err := fs.Glob(os.DirFS(dir), "*.pb.go")
	if err != nil {
		return err
	}
	var errs []error
	for _, name := range existing {
		if _, ok := files[name]; !ok {
			errs = append(errs, fmt.Errorf("%s has no .proto file: delete it", name))
		}
	}
	for name, code := range files {
		path := filepath.Join(dir, name)
		if !check {
			errs = append(errs, os.WriteFile(path, []byte(code), 0o644))
		} else if old, err := os.ReadFile(path); err != nil || string(old) != code {
			errs = append(errs, fmt.Errorf("%s is out of date: run `make generate`", name))
		}
	}
	return errors.Join(errs...)
}

// generate returns the generated code by file name.
func generate(dir string) (map[string]string, error) {
	request, err := compile(dir)
	if err != nil {
		return nil, err
	}
	plugin, err := protogen.Options{}.New(request)
	if err != nil {
		return nil, err
	}
	for _, f := range plugin.Files {
		if f.Generate {
			gengo.GenerateFile(plugin, f)
		}
	}
	if err := generateCalls(plugin); err != nil {
		return nil, err
	}
	response := plugin.Response()
	if response.Error != nil {
		return nil, errors.New(response.GetError())
	}
	files := map[string]string{}
	for _, f := range response.File {
		files[f.GetName()] = f.GetContent()
	}
	return files, nil
}

// compile builds the request that protoc would send to its Go plugin.
func compile(dir string) (*pluginpb.CodeGeneratorRequest, error) {
	names, err := fs.Glob(os.DirFS(dir), "*.proto")
	if err != nil || len(names) == 0 {
		return nil, errors.Join(fmt.Errorf("no .proto files in %s", dir), err)
	}
	compiler := protocompile.Compiler{
		Resolver:       protocompile.WithStandardImports(&protocompile.SourceResolver{ImportPaths: []string{dir}}),
		SourceInfoMode: protocompile.SourceInfoStandard,
	}
	compiled, err := compiler.Compile(context.Background(), names...)
	if err != nil {
		return nil, err
	}
	request := &pluginpb.CodeGeneratorRequest{FileToGenerate: names, Parameter: proto.String("paths=source_relative")}
	added := map[string]bool{}
	var add func(f protoreflect.FileDescriptor)
	add = func(f protoreflect.FileDescriptor) { // a file follows its imports
		if added[f.Path()] {
			return
		}
		added[f.Path()] = true
		for i := range f.Imports().Len() {
			add(f.Imports().Get(i))
		}
		request.ProtoFile = append(request.ProtoFile, protodesc.ToFileDescriptorProto(f))
	}
	for _, f := range compiled {
		add(f)
	}
	return request, nil
}
