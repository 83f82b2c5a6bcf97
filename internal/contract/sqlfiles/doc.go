// Package sqlfiles reads SQL migrations and schema dumps, and returns their statements in the
// order in which they would run. It follows the conventions of Flyway, golang-migrate, goose,
// dbmate and the mysql client. It finds the boundaries of statements, but does not parse them.
//
// Flyway's V files run by version, then its R files, with the callbacks of a successful migration.
// Subdirectories are included. U files are skipped, and B files are used only to build the
// definitions. The up migrations of golang-migrate, goose and sql-migrate run by number, those of
// dbmate by file name, and those of Prisma by directory name. Files without versions keep their
// order.
//
// USE lasts until the end of a Flyway file; with the other tools it also applies to later files.
// Files may be UTF-8 or UTF-16, and stored programs need no DELIMITER. A placeholder without a
// value is an error, except in a string.
package sqlfiles
