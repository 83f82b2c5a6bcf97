// Package dial opens connections to the database. A context can carry another network, so that
// everything that runs under it connects there: a connector, its archiver or a reset.
package dial
