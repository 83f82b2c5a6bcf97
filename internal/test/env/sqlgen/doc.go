// Package sqlgen generates random DDL and DML for MySQL and MariaDB. A [Generator] uses a seed and the
// result of [Inspect], so the server accepts most statements. The package imports no code of cdcd.
package sqlgen
