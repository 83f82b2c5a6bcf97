// Package objectstore reads and writes objects in S3, in a compatible store, or in a directory.
//
// Errors name the operation and the store but never a key, which may be derived from a row.
package objectstore
