// Package catalog defines the values, collations and table definitions of the simulated server.
package catalog
