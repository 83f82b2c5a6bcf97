package mysqlbridge

import (
	"database/sql"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
)

func (s *Server) connectAdmin() {
	socket, err := dialProcess(s.process.Addr())
	if err == nil {
		s.admin, err = logIn(socket)
	}
	s.check("connect", err)
	s.exec("SET sql_log_bin = 0, foreign_key_checks = 0")
}

func (s *Server) closeAdmin() {
	if s.admin != nil {
		_ = s.admin.Close()
	}
}

// tryQuery runs a statement in the bridge's own session.
func (s *Server) tryQuery(statement string) (result, error) {
	if s.err != nil {
		return result{}, s.err
	}
	return execute(s.admin, statement)
}

// query is like tryQuery, but an error fails the server and the result is then empty.
func (s *Server) query(statement string) result {
	r, err := s.tryQuery(statement)
	s.check(statement, err)
	return r
}

func (s *Server) exec(statements ...string) {
	for _, statement := range statements {
		s.query(statement)
	}
}

func (s *Server) readVariable(name string) string {
	return s.query("SELECT @@GLOBAL." + name + " AS v").first("v")
}

// kill ends a QUERY or a CONNECTION, and reports whether the thread still existed.
func (s *Server) kill(what string, thread int) bool {
	_, err := s.tryQuery(fmt.Sprintf("KILL %s %d", what, thread))
	return !hasCode(err, mysql.ER_NO_SUCH_THREAD) && s.check("kill a thread", err)
}

// clockStatement returns the statement that sets a session's clock to the virtual time. MySQL
// forgets the commit time after each transaction.
func (s *Server) clockStatement() string {
	micros := time.Now().UnixMicro()
	statement := fmt.Sprintf("SET timestamp = %d.%06d", micros/1e6, micros%1e6)
	if s.isMariaDB() {
		return statement
	}
	return fmt.Sprintf("%s, original_commit_timestamp = %d", statement, micros)
}

func quoteName(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

func quoteValue(value sql.NullString) string {
	if !value.Valid {
		return "NULL"
	}
	return fmt.Sprintf("_utf8mb4 x'%x'", value.String)
}

// parseNumber returns 0 for NULL.
func parseNumber(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}
