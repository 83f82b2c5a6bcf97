// Package bench measures cdcd and its rivals in one run, in turns: Debezium as it is by
// default, Debezium as it is tuned for speed, and the program in the folder plain. All
// read one server and write to one broker, each in a process of its own.
//
// The contestants are warmed up by a first round, which does not count. Each round after
// it prints a line a measurement, as go test prints benchmarks, for benchstat. A run whose
// records are not as many as there must be fails. In the end a table shows how many times
// better cdcd is.
//
// Without flags the test does the first round alone, with little data and without Debezium.
// What a single stage costs is measured by the benchmarks of the packages.
package bench
