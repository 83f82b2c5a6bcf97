// Package fields reads the integers and byte strings of a binlog event, with bounds checks.
package fields
