package compat

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// publicPackages are the packages whose JSON reaches users. They are identified by name, because
// their paths differ between releases.
var publicPackages = []string{"cli", "admin", "client"}

// source is what the tests read from the product's Go code.
type source struct {
	// structs are indexed by package name and declaration. A function or a type can contain
	// several, and packages can share a name.
	structs   map[string][]structType
	public    []string          // the declarations in publicPackages, and the names that they import
	routes    []string          // of the admin API
	fieldSets []map[string]bool // the jsonFields of every struct that has any
}

type structType struct {
	*ast.StructType
	pkg string
}

var routePattern = regexp.MustCompile(`^"(GET|POST|PUT|PATCH|DELETE) /\S*"$`)

func parseSource(t *testing.T, root string) *source {
	src := &source{structs: map[string][]structType{}}
	require.NoError(t, filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && path != root && (d.Name()[0] == '.' || slices.Contains([]string{"test", "testdata", "testproc"}, d.Name())):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err == nil {
			src.addFile(file)
		}
		return err
	}))
	for _, structs := range src.structs {
		for _, s := range structs {
			if fields := src.jsonFields(s, 0); len(fields) > 0 {
				src.fieldSets = append(src.fieldSets, fields)
			}
		}
	}
	return src
}

func (src *source) addFile(file *ast.File) {
	pkg, declaration := file.Name.Name, file.Name.Name+".var"
	public := slices.Contains(publicPackages, pkg)
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			declaration = pkg + "." + n.Name.Name
		case *ast.TypeSpec:
			declaration = pkg + "." + n.Name.Name
		case *ast.StructType:
			src.structs[declaration] = append(src.structs[declaration], structType{n, pkg})
			if public {
				src.public = append(src.public, declaration)
			}
		case *ast.SelectorExpr:
			if public {
				src.public = append(src.public, typeName(pkg, n))
			}
		case *ast.CallExpr:
			for _, arg := range n.Args {
				if text, ok := arg.(*ast.BasicLit); ok && pkg == "admin" && routePattern.MatchString(text.Value) {
					src.routes = append(src.routes, strings.Trim(text.Value, `"`))
				}
			}
		}
		return true
	})
}

// typeName returns the qualified name of a type, or of its elements.
func typeName(pkg string, expr ast.Expr) string {
	switch e := expr.(type) {
	case *ast.Ident:
		return pkg + "." + e.Name
	case *ast.SelectorExpr:
		if imported, ok := e.X.(*ast.Ident); ok {
			return imported.Name + "." + e.Sel.Name
		}
	case *ast.StarExpr:
		return typeName(pkg, e.X)
	case *ast.ArrayType:
		return typeName(pkg, e.Elt)
	case *ast.MapType:
		return typeName(pkg, e.Value)
	}
	return ""
}

func tag(field *ast.Field, key string) (name, options string) {
	if field.Tag == nil {
		return "", ""
	}
	text, _ := strconv.Unquote(field.Tag.Value) // the parser has checked it
	name, options, _ = strings.Cut(reflect.StructTag(text).Get(key), ",")
	return name, options
}

// jsonFields returns the tagged fields of a struct and of those that it embeds. The value says
// whether a field is omitted when empty.
func (src *source) jsonFields(s structType, depth int) map[string]bool {
	fields := map[string]bool{}
	for _, field := range s.Fields.List {
		name, options := tag(field, "json")
		if name != "" && name != "-" {
			fields[name] = strings.Contains(options, "omit")
		}
		// The depth is bounded because a name can resolve to a package of the same name.
		if embedded := src.structs[typeName(s.pkg, field.Type)]; name == "" && field.Names == nil && embedded != nil && depth < 4 {
			maps.Copy(fields, src.jsonFields(embedded[0], depth+1))
		}
	}
	return fields
}

// publicStructs returns the JSON fields of the structs that publicPackages declare or use.
func (src *source) publicStructs() surface {
	found, visited := surface{}, map[string]bool{}
	for queue := slices.Clone(src.public); len(queue) > 0; queue = queue[1:] {
		name := queue[0]
		if visited[name] {
			continue
		}
		visited[name] = true
		for i, s := range src.structs[name] {
			fields := src.jsonFields(s, 0)
			if len(fields) == 0 {
				continue
			}
			subject := "struct " + name
			if i > 0 {
				subject += "#" + strconv.Itoa(i+1)
			}
			found.add(subject, slices.Collect(maps.Keys(fields))...)
			for _, field := range s.Fields.List {
				queue = append(queue, typeName(s.pkg, field.Type))
			}
		}
	}
	return found
}

// closestStructs returns, for each struct of want, the most fields that any one struct shares
// with it. Go types may thus be renamed and moved, as long as their JSON stays.
func (src *source) closestStructs(want surface) surface {
	found := surface{}
	for subject := range want {
		var best []string
		items := want.items(subject)
		for _, fields := range src.fieldSets {
			if shared := sharedFields(items, fields); len(shared) > len(best) {
				best = shared
			}
		}
		found.add(subject, best...)
	}
	return found
}

func sharedFields(names []string, fields map[string]bool) (shared []string) {
	for _, name := range names {
		if _, ok := fields[name]; ok {
			shared = append(shared, name)
		}
	}
	return shared
}

// optional reports whether a JSON object can lack one of its keys: some struct that fits the
// object omits the key when empty, or no struct fits, because the object is a map.
func (src *source) optional(keys []string, key string) bool {
	fits := false
	for _, fields := range src.fieldSets {
		if len(sharedFields(keys, fields)) == len(keys) {
			if fields[key] {
				return true
			}
			fits = true
		}
	}
	return !fits
}

// settings returns the paths in a configuration file that is decoded into the named struct.
func (src *source) settings(structName, prefix string) (paths []string) {
	s := src.structs[structName][0]
	for _, field := range s.Fields.List {
		name, _ := tag(field, "koanf")
		inner := typeName(s.pkg, field.Type)
		_, list := field.Type.(*ast.ArrayType)
		switch {
		case name == "" || name == "-":
		case src.structs[inner] == nil:
			paths = append(paths, prefix+name)
		case list:
			paths = append(paths, src.settings(inner, prefix+name+"[].")...)
		default:
			paths = append(paths, src.settings(inner, prefix+name+".")...)
		}
	}
	return paths
}

// documentedMetrics returns the names in a release's reference of metrics.
func documentedMetrics(t *testing.T, root string) (names []string) {
	text, err := os.ReadFile(filepath.Join(root, "docs", "reference", "metrics.md"))
	require.NoError(t, err)
	for _, m := range regexp.MustCompile("(?m)^\\| `(cairn_\\w+)`").FindAllSubmatch(text, -1) {
		names = append(names, string(m[1]))
	}
	return names
}

// documentedVariables returns the environment variables in a release's table of settings.
func documentedVariables(t *testing.T, root string) (names []string) {
	text, err := os.ReadFile(filepath.Join(root, "docs", "reference", "config.md"))
	require.NoError(t, err)
	for _, m := range regexp.MustCompile("(?m)^\\| `[^`]+` \\| `(CAIRN_\\w+)`").FindAllSubmatch(text, -1) {
		names = append(names, string(m[1]))
	}
	require.NotEmpty(t, names)
	return names
}
