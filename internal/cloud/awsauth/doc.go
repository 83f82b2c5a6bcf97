// Package awsauth loads the AWS SDK's configuration and credentials. It adds timeouts and early
// renewal, and keeps secrets out of errors. [RDS] signs database login tokens, and [Client] reads
// from Secrets Manager and Parameter Store.
//
// The SDK's rules apply:
//   - A profile may use role_arn, credential_process or SSO. AWS_CA_BUNDLE and HTTPS_PROXY work.
//   - AWS_ENDPOINT_URL_STS sets the STS endpoint. AWS_ENDPOINT_URL applies to S3 and awsRoleArn, but
//     not to a web identity or a profile's role.
//   - An invalid variable is an error, such as AWS_WEB_IDENTITY_TOKEN_FILE without AWS_ROLE_ARN.
//   - AWS_CONTAINER_CREDENTIALS_FULL_URI needs HTTPS, except for loopback, ECS and EKS addresses.
package awsauth
