// Package metrics generates docs/reference/metrics.md from the declarations in the source code. A
// scrape would miss the metrics that appear only in some states, such as on a replica.
package metrics
