// Package workload draws the audit's settings, tables and steps.
//
// A move proposes steps, and describes their effect on a table. The effect of DDL comes from a rehearsal on a
// copy that cdcd does not see. The steps run unless the effect reaches a documented limit (limits.go), or a
// known fault whose switch is on (faults.go). No move knows about a fault.
package workload
