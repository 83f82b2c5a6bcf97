// Package differential compares cdcd's transforms with the real classes of Kafka Connect and
// Debezium. From a seed it draws a chain of transforms, converters, a table and changes. cdcd
// encodes each change twice: with the chain, and without it as the input for package javatest.
// The golden tests show that this input is Debezium's.
//
// A case passes if:
//
//   - topics, partitions, timestamps, keys, values and headers are equal, or both sides fail;
//   - cdcd refuses the configuration; or
//   - the mismatch is a known difference, which quotes docs/reference/differences.md.
//
// Usage:
//
//	go test ./internal/suite/differential                           # a short round from seed 1
//	CDCD_SEED=77 go test ./internal/suite/differential -v           # one case, printed
//	CDCD_CLASS=Cast CDCD_CASES=500 go test ./internal/suite/differential -run TestTransforms -v
//	make differential                                         # 20,000 cases from a random seed
//
// CDCD_CLASS selects generators by a part of their class name. A round of 10,000 or more cases
// also requires that every option of every class has produced equal records.
//
// To add a class, write a generator, as in kafka_test.go. To accept a mismatch, add its row to
// docs/reference/differences.md and a difference beside the generator.
package differential
