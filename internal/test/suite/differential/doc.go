// Package differential compares cdcd's transforms with the real classes of Kafka Connect and
// Debezium. Each case has a random transform chain, converters, a table and changes, all
// generated from a seed. cdcd encodes each change with and without the transforms. Package
// javatest then applies the Java transforms to the untransformed record. The golden tests
// verify that untransformed records match Debezium's.
//
// A case passes if:
//
//   - topics, partitions, timestamps, keys, values and headers are equal, or both sides fail;
//   - cdcd refuses the configuration; or
//   - the mismatch is a known difference, which quotes its documentation.
//
// Usage:
//
//	go test ./internal/test/suite/differential                           # a short round from seed 1
//	CDCD_SEED=77 go test ./internal/test/suite/differential -v           # one case, printed
//	CDCD_CLASS=Cast CDCD_CASES=500 go test ./internal/test/suite/differential -run TestTransforms -v
//	make differential                                         # 20,000 cases from a random seed
//
// CDCD_CLASS selects generators by a part of their class name. A round of 10,000 or more cases
// also requires that every option of every class has produced equal records.
//
// To add a class, write a generator, as in kafka_test.go. To accept a mismatch, add a difference
// beside the generator. Describe it in the transform's "Differences from Debezium" comment or, if
// users will notice it, in docs/reference/differences.md.
package differential
