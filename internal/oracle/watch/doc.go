// Package watch observes a cluster while a test injects faults.
//
//	Tap     consumes topics, and records which transactions arrived and when
//	Tally   counts faults and the outage that each caused
//	Stable  I9: no partition's last stable offset stalls for too long
//	Honest  I10: no two nodes report running the same placement, and every
//	        failure has a reason
//
// Package checker verifies the final result of a run. The invariants here need continuous
// observation.
package watch
