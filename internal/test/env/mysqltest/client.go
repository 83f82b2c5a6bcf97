package mysqltest

import (
	"strconv"
	"testing"

	"cdcd/internal/test/env/fetch"
)

// ClientCommand returns the command line of a client, such as mysql or mysqldump, that connects to
// the server. The caller sets MYSQL_PWD. It skips the test unless the server is on this machine.
func (s *Server) ClientCommand(t testing.TB, name string) []string {
	t.Helper()
	p, err := s.localFiles()
	if err != nil {
		t.Skip(err)
	}
	tools, err := p.fetchTools(t.Context())
	fetch.Require(t, err)
	return tools.newCommand(t.Context(), "usr/bin/"+name, "--no-defaults", "-h"+s.Host, "-P"+strconv.Itoa(s.Port), "-u"+s.User).Args
}
