package source

import (
	"context"
	"regexp"
	"strings"

	"cdcd/internal/server/hosting"
	"cdcd/schema"
)

// The privileges that a connector needs.
const (
	replicationSlave  = "REPLICATION SLAVE"
	replicationClient = "REPLICATION CLIENT"
	PrivilegeSelect   = "SELECT"
	PrivilegeTrigger  = "TRIGGER"
	PrivilegeReload   = "RELOAD"
)

// Grants holds an account's privileges by scope: "*.*", "db.*" or "db.table", without quotes.
type Grants struct {
	byScope        map[string]map[string]bool
	partialRevokes bool
}

// Has reports whether a privilege is granted globally.
func (g Grants) Has(privilege string) bool { return g.hasInScope("*.*", privilege) }

// HasSomewhere reports whether a privilege is granted in at least one scope.
func (g Grants) HasSomewhere(privilege string) bool {
	for scope := range g.byScope {
		if g.hasInScope(scope, privilege) {
			return true
		}
	}
	return false
}

// HasOn reports whether a privilege applies to a table.
func (g Grants) HasOn(privilege string, id schema.ID) bool {
	escaped := hosting.Host{PartialRevokes: g.partialRevokes}.EscapeDatabase(id.Database)
	return g.Has(privilege) || g.hasInScope(escaped+".*", privilege) || g.hasInScope(id.Database+".*", privilege) || g.hasInScope(id.String(), privilege)
}

func (g Grants) hasInScope(scope, privilege string) bool {
	p := g.byScope[scope]
	return p[privilege] || p["ALL PRIVILEGES"] || p["ALL"] ||
		(privilege == replicationClient && (p["BINLOG MONITOR"] || p["SUPER"]))
}

// grantLine matches a privilege grant in the output of SHOW GRANTS. Role and proxy grants have
// no scope and do not match.
var grantLine = regexp.MustCompile("^GRANT (.+?) ON (?:TABLE )?(\\*|(?:`[^`]*`)+|[^ `.]+)\\.(\\*|(?:`[^`]*`)+|[^ `.]+) TO ")

// columnList matches the column list of a column-level privilege.
var columnList = regexp.MustCompile(`\([^)]*\)`)

// ParseGrants parses the output of SHOW GRANTS. It does not retain the lines, because MariaDB
// includes the password hash in them.
func ParseGrants(lines []string) Grants {
	g := Grants{byScope: map[string]map[string]bool{}}
	for _, line := range lines {
		m := grantLine.FindStringSubmatch(line)
		if len(m) != 4 || strings.HasPrefix(m[1], "PROXY") {
			continue
		}
		scope := unquoteName(m[2]) + "." + unquoteName(m[3])
		if g.byScope[scope] == nil {
			g.byScope[scope] = map[string]bool{}
		}
		for p := range strings.SplitSeq(columnList.ReplaceAllString(m[1], ""), ",") {
			g.byScope[scope][strings.ToUpper(strings.TrimSpace(p))] = true
		}
	}
	return g
}

func unquoteName(name string) string {
	return strings.ReplaceAll(strings.TrimSuffix(strings.TrimPrefix(name, "`"), "`"), "``", "`")
}

// InspectAccount reads the account's name and privileges. MySQL shows the privileges of roles
// only if the query lists the roles.
func InspectAccount(ctx context.Context, s Querier, i *ServerInfo) error {
	rows, err := s.Query(ctx, "SELECT CURRENT_USER()")
	if err != nil {
		return err
	}
	if len(rows) == 1 {
		i.Account = quoteAccount(rows[0][0].String)
	}
	show := "SHOW GRANTS"
	if i.Flavor == "mysql" && i.Release.AtLeast(8, 0, 0) {
		rows, err := s.Query(ctx, "SELECT CURRENT_ROLE()")
		if err != nil {
			return err
		}
		if len(rows) == 1 && rows[0][0].Valid && !strings.EqualFold(rows[0][0].String, "NONE") {
			show = "SHOW GRANTS FOR CURRENT_USER() USING " + rows[0][0].String
		}
	}
	if rows, err = s.Query(ctx, show); err != nil {
		return err
	}
	lines := make([]string, len(rows))
	for n, row := range rows {
		lines[n] = row[0].String
	}
	i.Grants.byScope = ParseGrants(lines).byScope
	return nil
}

// quoteAccount formats user@host as 'user'@'host'.
func quoteAccount(account string) string {
	at := strings.LastIndexByte(account, '@')
	if at < 0 {
		return account
	}
	return schema.QuoteText(account[:at]) + "@" + schema.QuoteText(account[at+1:])
}
