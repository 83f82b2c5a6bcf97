package source

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/problem"
)

// ErrInitial reports that the server rejected one of database.initial.statements.
var ErrInitial = problem.Kind{Code: "source.statement", Retry: problem.AfterFirstStart, Class: problem.Source}.
	New("database.initial.statements: the server rejected a statement")

// runInitialStatements runs database.initial.statements. An error identifies the statement by
// number, because its text and the server's message may contain sensitive values.
func (s *Server) runInitialStatements(ctx context.Context, statements []string) error {
	for i, text := range statements {
		_, err := s.Query(ctx, text)
		refused, ok := errors.AsType[*mysql.MyError](err)
		switch {
		case err == nil:
		case ok && !IsTransient(err):
			return fmt.Errorf("%w: statement number %d of %d (error %d, SQL state %s)", ErrInitial, i+1, len(statements), refused.Code, refused.State)
		default:
			return fmt.Errorf("run statement %d of %d in database.initial.statements: %w", i+1, len(statements), err)
		}
	}
	return nil
}

// SplitStatements splits text at semicolons and drops empty statements. A doubled semicolon is
// an escaped one.
// Source: JdbcConnection.parseSqlStatementString.
func SplitStatements(text string) (list []string) {
	var b strings.Builder
	add := func() {
		if s := strings.TrimSpace(b.String()); s != "" {
			list = append(list, s)
		}
		b.Reset()
	}
	for i := 0; i < len(text); i++ {
		switch {
		case text[i] != ';':
			b.WriteByte(text[i])
		case i+1 < len(text) && text[i+1] == ';':
			b.WriteByte(';')
			i++
		default:
			add()
		}
	}
	add()
	return list
}
