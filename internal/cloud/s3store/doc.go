// Package s3store implements [objectstore.Store] for S3 and compatible stores. It is separate so
// that the users of a store need not depend on the AWS SDK. Package objectstore tests both kinds.
package s3store
