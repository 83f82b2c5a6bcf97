// Package layers contains only tests. They check that cdcd's packages import each other only as
// the table in docs/architecture.md allows, and that each third-party protocol library is
// imported only by the package that the table names.
package layers
