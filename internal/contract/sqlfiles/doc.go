// Package sqlfiles reads SQL migrations and schema dumps, and returns their statements in the
// order in which they would run. It follows the conventions of Flyway, golang-migrate, goose,
// dbmate and the mysql client. It finds the boundaries of statements, but does not parse them.
package sqlfiles
