// Package combination tests connector features in combination. It generates a random
// configuration and workload from a seed, and runs a real connector in virtual time, against the
// server of package mysqlsim. The sink and the schema registry are in memory. The sink is always
// transactional, and the test uses only the exported API of package connector.
//
// These invariants must hold for every configuration:
//
//   - The connector runs, or fails with an error message. It never panics or retries.
//   - Every record can be decoded with its schema, and its key determines its partition.
//   - Toggling an independent option changes only the headers, fields and records that the
//     option is meant to change.
//   - After a restart from a committed position, the connector writes exactly the records
//     after that position. restart.go describes the differences that a new session may cause.
//   - Added contracts publish the records that a model predicts, and change no other record.
//   - Message ids are unique, are equal after a restart, and change nothing else.
//
// [RunArchive] also runs one case in 25 on a real MySQL server. The connector must write the same
// records from the binlog archive as from the server, including after a restart.
//
// options.go lists the property templates from which configurations are generated.
//
//	go test ./internal/test/suite/combination -run TestCombination                 # seeds 1 to 275
//	CDCD_SEED=77 go test ./internal/test/suite/combination -run TestCombination -v # one case
//	make combinations                                                         # 20,000 cases from a random seed
//
// CDCD_COMBINATIONS sets the number of cases. CDCD_SEED is then the first seed.
package combination
