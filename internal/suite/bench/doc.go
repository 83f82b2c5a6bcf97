// Package bench compares cdcd with default Debezium, Debezium tuned for speed, and the baseline
// program in the directory plain. They take turns within one run, each in its own process, and
// use the same server and broker.
//
// The first round is a warm-up. Each later round prints one line per measurement in the
// benchmark format of go test, for benchstat. A run fails if its record count is wrong. A final
// table shows the ratios between cdcd and the others.
//
// Without flags, the test runs only the first round, with little data and without Debezium. The
// benchmarks of the individual packages measure single stages.
package bench
