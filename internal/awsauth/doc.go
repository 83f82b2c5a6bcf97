// Package awsauth loads the AWS SDK's configuration and credentials, for S3 and for Amazon MSK.
// It adds timeouts and early renewal, and keeps secrets out of errors.
package awsauth
