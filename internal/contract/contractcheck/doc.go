// Package contractcheck checks a connector's contracts against its server and schema registries:
// at startup, after each DDL statement, and for cdcd check --connect.
package contractcheck
