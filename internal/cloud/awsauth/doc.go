// Package awsauth loads the AWS SDK's configuration and credentials. It adds timeouts and early
// renewal, and keeps secrets out of errors. [RDS] signs database login tokens, and [Client] reads
// from Secrets Manager and Parameter Store.
package awsauth
