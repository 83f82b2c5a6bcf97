package connector

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/signal"
	"cdcd/schema"
	"cdcd/source"
)

// The server does not list a table to an account that has no right on it. Its rows must
// not be missing from a copy for that without a word.

// checkUnseen is an error where a table is to be copied by its name and the server does
// not tell the account about it. One that is not there yet is no error, as far as the
// account may know.
func (s *session) checkUnseen(ctx context.Context, known []schema.ID) error {
	for _, id := range s.cfg.Filter.Missing(known) {
		if !s.copies(id) {
			continue
		}
		_, err := s.srv.Query(ctx, "SELECT 1 FROM "+schema.Backquoted(id)+" LIMIT 0")
		switch {
		case source.IsDenied(err):
			return fmt.Errorf("copy table %s, which table.include.list names: %w; fix: %s Where that finds no such table, GRANT %s ON %s.* TO %s; has the copy begin without it",
				id, err, grantSelect(id, s.info), source.PrivilegeSelect, schema.QuoteName(id.Database), s.info.Account)
		case err != nil && !source.IsNoSuchTable(err):
			return err
		}
	}
	return nil
}

// tellNotCopied says what is missing of a table that was never known before, where the
// others were copied.
func (c *Connector) tellNotCopied(u *binlog.UnreadError) {
	if c.cfg.Snapshot.EverCopies() && c.cfg.Name != "" && u.Error() == schema.ErrUnknownTable.Error() { // no reason follows
		c.deps.Logger.Warn("rows that the table held before are not copied: the command does it",
			zap.Stringer("table", u.Table), zap.String("command", signal.SnapshotCommand(c.cfg.Name, collection(u.Table))))
	}
}

// collection names a table as a signal does.
func collection(id schema.ID) string {
	if name := id.String(); strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789_.") == "" {
		return name
	}
	var pattern strings.Builder
	for _, r := range id.String() {
		// A signal trims spaces and misreads a backslash before a comma, and the CLI replaces
		// unprintable characters.
		if r == ' ' || r == '\\' || !unicode.IsPrint(r) {
			fmt.Fprintf(&pattern, `\x{%x}`, r)
		} else {
			pattern.WriteString(regexp.QuoteMeta(string(r)))
		}
	}
	return pattern.String()
}

// grantSelect is the statement that lets the account read a table.
func grantSelect(id schema.ID, info source.ServerInfo) string {
	return fmt.Sprintf("GRANT %s ON %s TO %s;", source.PrivilegeSelect, schema.Backquoted(id), info.Account)
}
