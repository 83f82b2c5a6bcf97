// Package s3test runs versitygw, an S3 server that verifies signatures and checksums.
// The first use compiles it into the cache of package fetch.
package s3test
