// Package bank is a test workload whose effects can be verified afterwards. It uses these
// tables:
//
//	ledger   one row for each committed transaction
//	account  transfers preserve the sum of all balances
//	counter  each change adds one
//	note     no key; rows are only inserted and deleted
//	wide     a column of every type, with random values
//	drift    altered continually by the DDL worker
//
// Workers called clerks write to all tables except drift, in small and large transactions, some
// of which are fully or partly rolled back. The DDL worker creates and drops uncaptured tables,
// and adds, drops and renames columns of drift. The server may be restarted during a run: the
// outcome of a transaction is then checked when the server is back.
package bank
