// Package combination tests connector features in combination. It draws a configuration and a
// workload from a seed, and runs them in process through the real parser and pipeline. The
// source, the sink and the schema registry are in memory, and the clock is fixed.
//
// These properties must hold for every configuration:
//
//   - It is refused with a message, stops with a message, or runs. Nothing panics.
//   - Every record decodes under the schema that it names, and its key selects its partition.
//   - An independent option changes only the headers, fields and records that it owns.
//   - After a restart from any durable state, the connector writes exactly the records that
//     follow that state. So only a sink that keeps uncommitted records has repeats.
//
// options.go lists the templates. The pipeline is not exported, so the test itself is
// TestCombination in package connector:
//
//	go test ./connector -run TestCombination                  # seeds 1 to 1,000
//	CDCD_SEED=77 go test ./connector -run TestCombination -v  # one case
//	make combinations                                         # 50,000 cases from a random seed
//
// CDCD_COMBINATIONS sets the number of cases. CDCD_SEED is then the first seed.
package combination
