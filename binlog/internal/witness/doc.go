// Package witness identifies transactions by values that replication preserves. A restored server
// assigns its GTIDs again, so a position stores its last transactions as witnesses, and a binlog
// that has other transactions under their GTIDs belongs to another history.
package witness
