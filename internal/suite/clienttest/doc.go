// Package clienttest tests the libraries of clients/ with records from the real cdcd.
//
// It changes two tables at random and captures them in each format. From the records it
// writes scenarios (clients/testdata/README.md), which the libraries' own tests run on SQLite,
// MySQL and Postgres. The examples read from the broker.
//
// CDCD_TEST_ALL adds MariaDB as source and target, Apicurio's registry, every format on every
// database, and installing each library from git.
package clienttest
