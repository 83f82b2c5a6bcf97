// Package clienttest tests the libraries of clients/ with records from the real cdcd.
//
// It changes two tables at random and captures them in each format. From the records it
// writes scenarios (clients/testdata/README.md), which the libraries' own tests run on SQLite,
// MySQL and Postgres. The examples read from the broker.
//
// TestLargeValues reads references and chunks with the libraries and with bakdata's deserializer,
// against a real S3 server.
//
// CDCD_TEST_ALL adds MariaDB as source and target, Apicurio's registry, every format on every
// database, a value of 100 MiB, and installing each library from git.
package clienttest
