// Package reset plans cdcd offsets reset for each kind of target. It does not depend on raft: the
// caller loads the stored state, and stores the plan.
package reset
