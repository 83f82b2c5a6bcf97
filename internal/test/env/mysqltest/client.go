package mysqltest

import (
	"context"
	"strconv"
	"testing"

	"cdcd/internal/test/env/fetch"
)

// Client returns the command line of a client, such as mysql or mysqldump, that connects to the
// server. The caller sets MYSQL_PWD. It fails unless the server is on this machine.
func (s *Server) Client(ctx context.Context, name string) ([]string, error) {
	p, err := s.localFiles()
	if err != nil {
		return nil, err
	}
	tools, err := p.fetchTools(ctx)
	if err != nil {
		return nil, err
	}
	return tools.newCommand(ctx, "usr/bin/"+name, "--no-defaults", "-h"+s.Host, "-P"+strconv.Itoa(s.Port), "-u"+s.User).Args, nil
}

// ClientCommand is like [Server.Client], but skips the test unless the server is on this machine.
func (s *Server) ClientCommand(t testing.TB, name string) []string {
	t.Helper()
	if _, err := s.localFiles(); err != nil {
		t.Skip(err)
	}
	args, err := s.Client(t.Context(), name)
	fetch.Require(t, err)
	return args
}
