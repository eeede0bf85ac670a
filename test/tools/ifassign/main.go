// Command ifassign reports if statements whose header changes an existing variable or field, which
// readers overlook. Declarations, as in "if err := f(); err != nil", are allowed.
//
//	ifassign FILE...
//
// It prints FILE:LINE for each finding, and exits with 1 only if it cannot parse a file.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"os"
)

func main() {
	for _, path := range os.Args[1:] {
		source, err := os.ReadFile(path)
		if err != nil {
			log.Fatal(err)
		}
		lines, err := findings(path, source)
		if err != nil {
			log.Fatal(err)
		}
		for _, line := range lines {
			fmt.Printf("%s:%d\n", path, line)
		}
	}
}

// findings returns the numbers of the offending lines. Generated files have none.
func findings(path string, source []byte) ([]int, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil || ast.IsGenerated(file) {
		return nil, err
	}
	var lines []int
	for node := range ast.Preorder(file) {
		if statement, ok := node.(*ast.IfStmt); ok && assigns(statement.Init) {
			lines = append(lines, positions.Position(statement.Pos()).Line)
		}
	}
	return lines, nil
}

func assigns(statement ast.Stmt) bool {
	switch s := statement.(type) {
	case *ast.AssignStmt:
		return s.Tok != token.DEFINE
	case *ast.IncDecStmt:
		return true
	}
	return false
}
