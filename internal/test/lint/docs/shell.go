package docs

import (
	"errors"
	"io"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// Unknown replaces the output of a command substitution in Command.Args.
const Unknown = "UNKNOWN"

// Command is a simple command of a shell script.
type Command struct {
	Args   []string // unquoted arguments; the first is the program
	Input  string   // its here-document
	Output string   // the file that its output is redirected to
}

// Commands parses a Bash script and returns its simple commands, nested ones included.
// Nothing is run. A variable expands to its own name.
func Commands(script string) (commands []Command, err error) {
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil {
		return nil, err
	}
	config := &expand.Config{
		Env: expand.FuncEnviron(func(name string) string { return name }),
		CmdSubst: func(w io.Writer, _ *syntax.CmdSubst) error {
			_, err := io.WriteString(w, Unknown)
			return err
		},
		ProcSubst: func(*syntax.ProcSubst) (string, error) { return Unknown, nil },
	}
	keep := func(text string, failed error) string {
		err = errors.Join(err, failed)
		return text
	}
	syntax.Walk(file, func(node syntax.Node) bool {
		statement, ok := node.(*syntax.Stmt)
		if !ok {
			return true
		}
		call, ok := statement.Cmd.(*syntax.CallExpr)
		if !ok || len(call.Args) == 0 {
			return true
		}
		var c Command
		for _, word := range call.Args {
			c.Args = append(c.Args, keep(expand.Literal(config, word)))
		}
		for _, r := range statement.Redirs {
			if r.Hdoc != nil {
				c.Input = keep(expand.Document(config, r.Hdoc))
			} else if r.Op == syntax.RdrOut {
				c.Output = keep(expand.Literal(config, r.Word))
			}
		}
		commands = append(commands, c)
		return true
	})
	return commands, err
}
