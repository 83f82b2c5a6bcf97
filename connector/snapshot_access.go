package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/base/tablepattern"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// checkHiddenTables returns an error if the include list names a table for the snapshot and the
// account is denied access to it. The server hides such a table, so the snapshot would skip it
// silently. A table that the server reports as nonexistent is not an error.
func (s *session) checkHiddenTables(ctx context.Context, known []schema.ID) error {
	for _, id := range s.cfg.Filter.Missing(known) {
		if !snapshotsRows(&s.cfg, id) {
			continue
		}
		_, err := s.srv.Query(ctx, "SELECT 1 FROM "+schema.Backquoted(id)+" LIMIT 0")
		switch {
		case source.IsDenied(err):
			return problem.Errorf("snapshot.unreadable-table", "snapshot table %s, listed in table.include.list or a contract: %w; fix: %s If the table does not exist, run %s",
				id, err, grantSelect(id, s.info), s.info.Host().GrantDatabase(id.Database, s.info.Account))
		case err != nil && !source.IsNoSuchTable(err):
			return err
		}
	}
	return nil
}

// collectionPattern returns the pattern that matches a table in a signal's data-collections.
func collectionPattern(id schema.ID) string {
	if name := id.String(); strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789_.") == "" {
		return name
	}
	var pattern strings.Builder
	for _, r := range id.String() {
		// Write these characters as hex escapes, because the signal parser trims spaces and
		// misreads a backslash before a comma, and the CLI replaces unprintable characters.
		if r == ' ' || r == '\\' || !unicode.IsPrint(r) {
			fmt.Fprintf(&pattern, `\x{%x}`, r)
		} else {
			pattern.WriteString(regexp.QuoteMeta(string(r)))
		}
	}
	return pattern.String()
}

// grantSelect returns the GRANT statement that lets the account read a table.
func grantSelect(id schema.ID, info source.ServerInfo) string {
	return fmt.Sprintf("GRANT %s ON %s TO %s;", source.PrivilegeSelect, schema.Backquoted(id), info.Account)
}

// reviewServer is like [source.Review], but names the captured tables in the fix for a missing SELECT privilege.
func reviewServer(info source.ServerInfo, cfg *config.Config) (passed []string, found []event.Finding) {
	passed, found = source.Review(info, cfg.Source())
	for i, f := range found {
		if f.Fix == info.Host().GrantEachDatabase(info.Account) {
			found[i].Fix = cmp.Or(grantCaptured(cfg.Filter, info), f.Fix)
		}
	}
	return passed, found
}

// checkServer returns the fatal findings of [reviewServer].
func checkServer(info source.ServerInfo, cfg *config.Config) (err error) {
	_, found := reviewServer(info, cfg)
	for _, f := range found {
		if f.Fatal {
			err = errors.Join(err, problem.New(f.Code, f.String()))
		}
	}
	return err
}

// grantCaptured returns the GRANT statements for the captured tables, or "" if the names of their
// databases are unknown or secret.
func grantCaptured(filter *config.Filter, info source.ServerInfo) string {
	text, secret := filter.Lists()
	lists, err := url.ParseQuery(text)
	if err != nil || secret {
		return ""
	}
	entries := filter.Idle(nil)
	switch {
	case lists.Get("table.include.list") != "":
	case filter.HasIncludeList():
		for database := range strings.SplitSeq(strings.ReplaceAll(lists.Get("database.include.list"), `\,`, `\x2c`), ",") {
			entries = append(entries, strings.TrimSpace(database)+`\..*`)
		}
	case lists.Get("database.exclude.list")+lists.Get("table.exclude.list") != "":
		return ""
	default: // every database is captured
		return fmt.Sprintf("GRANT %s ON *.* TO %s;", source.PrivilegeSelect, info.Account)
	}
	var grants []string
	for _, id := range filter.MissingContractTables(nil) { // a GRANT on an alternative name that does not exist would fail
		grants = append(grants, info.Host().GrantDatabase(id.Database, info.Account))
	}
	for _, entry := range entries {
		grants = append(grants, grantEntry(entry, info))
	}
	if slices.Contains(grants, "") {
		return ""
	}
	slices.Sort(grants)
	return strings.Join(slices.Compact(grants), " ")
}

// grantEntry returns the GRANT for an entry of table.include.list, or "" if it may match several databases.
func grantEntry(entry string, info source.ServerInfo) string {
	if id, ok := config.LiteralName(entry); ok {
		return grantSelect(id, info)
	}
	database, table, isSplit := tablepattern.Split(entry)
	database, isLiteral := tablepattern.Literal(database)
	if !isSplit || !isLiteral {
		return ""
	}
	if name, ok := tablepattern.Literal(table); ok {
		return grantSelect(schema.ID{Database: database, Name: name}, info)
	}
	return info.Host().GrantDatabase(database, info.Account)
}

// probeTables tests the snapshot queries that the server might reject, before any row is read.
// It tests user-defined SELECT statements, and tables for which the account may lack the SELECT
// privilege.
func probeTables(ctx context.Context, srv *source.Server, info source.ServerInfo, plan *snapshotPlan) error {
	readable := func(t snapshot.Table) bool { return t.Query == "" && info.Grants.Has(source.PrivilegeSelect) }
	return snapshot.Probe(ctx, source.SnapshotSession{Server: srv}, slices.DeleteFunc(slices.Clone(plan.tables), readable))
}

// addSnapshotFix appends a suggested fix to a snapshot error that was caused by an invalid
// SELECT override or a missing SELECT privilege.
func addSnapshotFix(err error, info source.ServerInfo) error {
	table, ok := errors.AsType[*snapshot.TableError](err)
	if isSelectError(err) {
		return fmt.Errorf("%w: correct the SELECT in snapshot.select.statement.overrides", err)
	}
	if !ok || !source.IsDenied(err) {
		return err
	}
	return fmt.Errorf("%w; fix: %s", err, grantSelect(table.ID, info))
}

// explainSelect adds the server's error code and SQL state to the error of a user-defined
// SELECT. It omits the server's message, which may quote the statement.
func explainSelect(err error) error {
	if !isSelectError(err) {
		return err
	}
	serverErr, _ := errors.AsType[*mysql.MyError](err)
	return fmt.Errorf("%w (error %d, SQL state %s)", err, serverErr.Code, serverErr.State)
}

// isSelectError reports whether the server rejected a user-defined SELECT.
func isSelectError(err error) bool {
	return hasType[*snapshot.SelectError](err) && hasType[*mysql.MyError](err)
}

// isInvalidSelect reports whether a user-defined SELECT failed in a way that a retry cannot
// fix.
func isInvalidSelect(err error) bool {
	return isSelectError(err) && !source.IsTransient(err) && !source.HasCode(err, mysql.ER_TABLE_DEF_CHANGED)
}
