// Package objectstore reads and writes objects in S3, in a compatible store, or in a directory.
// The driver for S3 and compatible stores is in [cdcd/internal/cloud/s3store].
//
// Errors name the operation and the store but never a key, which may be derived from a row.
package objectstore
