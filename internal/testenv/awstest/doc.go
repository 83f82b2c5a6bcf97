// Package awstest isolates tests from the machine's AWS configuration, and mocks the services
// that provide credentials.
package awstest
