package compat

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// clientAPI returns the exported names of package client with their types. Parameter names are left out.
func clientAPI(t *testing.T, root string) surface {
	paths, err := filepath.Glob(filepath.Join(root, "client", "*.go"))
	require.NoError(t, err)
	api := surface{}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for _, declaration := range file.Decls {
			switch d := declaration.(type) {
			case *ast.FuncDecl:
				api.addFunc(d)
			case *ast.GenDecl:
				for _, spec := range d.Specs {
					api.addSpec(d.Tok, spec)
				}
			}
		}
	}
	return api
}

func (s surface) addFunc(d *ast.FuncDecl) {
	name := d.Name.Name
	if d.Recv != nil {
		name = strings.TrimPrefix(compact(d.Recv.List[0].Type), "*") + "." + name
	}
	if d.Name.IsExported() && ast.IsExported(name) {
		s.add("go "+name, compact(d.Type))
	}
}

func (s surface) addSpec(kind token.Token, spec ast.Spec) {
	switch spec := spec.(type) {
	case *ast.ValueSpec:
		for i, name := range spec.Names {
			if !name.IsExported() {
				continue
			}
			s.add("go "+name.Name, kind.String())
			if spec.Type != nil {
				s.add("go "+name.Name, compact(spec.Type))
			}
			if kind == token.CONST && i < len(spec.Values) {
				s.add("go "+name.Name, "="+compact(spec.Values[i]))
			}
		}
	case *ast.TypeSpec:
		if spec.Name.IsExported() {
			s.add("go "+spec.Name.Name, typeItems(spec.Type)...)
		}
	}
}

// typeItems describes a struct by its exported fields, since it may gain more, and any other type as a whole.
func typeItems(expr ast.Expr) []string {
	fields, ok := expr.(*ast.StructType)
	if !ok {
		return []string{compact(expr)}
	}
	items := []string{"struct"}
	for _, field := range fields.Fields.List {
		if field.Names == nil {
			items = append(items, "embeds="+compact(field.Type))
		}
		for _, name := range field.Names {
			if name.IsExported() {
				items = append(items, name.Name+"="+compact(field.Type))
			}
		}
	}
	return items
}

// compact writes an expression as one word.
func compact(expr ast.Expr) string {
	f, ok := expr.(*ast.FuncType)
	if !ok {
		return strings.NewReplacer(", ", ",", " ", "_").Replace(types.ExprString(expr))
	}
	return "func" + parameterTypes(f.Params) + parameterTypes(f.Results)
}

func parameterTypes(list *ast.FieldList) string {
	if list == nil {
		return ""
	}
	var all []string
	for _, field := range list.List {
		for range max(len(field.Names), 1) {
			all = append(all, compact(field.Type))
		}
	}
	return "(" + strings.Join(all, ",") + ")"
}

func TestClientAPIExists(t *testing.T) {
	recorded := readSurface(t, previous).only("go")
	require.NotEmpty(t, recorded)
	inventions := []string{"go Invented", "go Client.Invented", "go Client.GetCA: func()(error)", "go Range: Start=int"}
	requireKept(t, recorded, inventions, func(want surface) []string { return want.missingFrom(clientAPI(t, repository)) })
}
