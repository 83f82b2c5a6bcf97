// Package keyed repairs the keys that a known cause has touched, without a scan.
//
// The code that notices the cause claims its mark with [mark.Recorder.Claim], and adds the changed rows to
// the session's [Queue]. The queue sends their keys through the connector's ordinary repair, which rereads
// each row, and then settles the claims. In any doubt it abandons them, and the mark gets a scan. The rows
// exist only in memory.
package keyed
