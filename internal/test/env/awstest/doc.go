// Package awstest isolates tests from the machine's AWS configuration. It mocks the services
// that provide credentials and secrets, and the IAM login of RDS.
package awstest
