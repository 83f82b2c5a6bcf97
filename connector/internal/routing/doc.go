// Package routing compares a connector's include and exclude lists, and the settings that name its
// topics, with those of an earlier run. It finds the tables whose topics lack the existing rows, and
// encodes the settings for the schema history. It performs no I/O.
package routing
