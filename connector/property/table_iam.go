package property

import "strings"

const driverAlias = "Older name of the same `driver.` property."

// iamRows defines the IAM options of the AWS JDBC wrapper and of MariaDB Connector/J.
func iamRows() []Definition {
	rows := conditionalSince(3,
		supported("driver.wrapperPlugins", List, "").
			doc("`iam` selects [IAM authentication](../guides/cloud.md#iam-logins), unless `database.password` is set. Other plugins are ignored with a warning."),
		supported("driver.credentialType", Text, "").doc("`AWS-IAM` is equivalent to `driver.wrapperPlugins=iam`."),
		supported("driver.iamRegion", Text, "").
			doc("AWS region of the database. Defaults to the region in the host name, or that of the AWS configuration."),
		supported("driver.region", Text, "").doc("AWS region of the database. Applies if `driver.iamRegion` is unset."),
		supported("driver.iamHost", Text, "").doc("The RDS endpoint for which tokens are signed, if you connect through an alias or a tunnel. A failover list cannot use it."),
		supported("driver.iamDefaultPort", Int, "").checked(between(-1, 65535)).doc("RDS port for which IAM tokens are signed."),
		supported("driver.awsProfile", Text, "").doc("AWS profile that signs IAM tokens."),
		supported("driver.roleArn", Text, "").doc("AWS role to assume for signing IAM tokens."),
		supported("driver.accessKeyId", Password, "").doc("Static access key that signs IAM tokens, instead of the AWS credential chain."),
		supported("driver.secretKey", Password, "").doc("AWS secret access key for IAM authentication."),
	)
	for _, d := range rows {
		d.Name = "database." + strings.TrimPrefix(d.Name, "driver.")
		rows = append(rows, d.doc(driverAlias))
	}
	return append(rows, ignored("driver.iamExpiration", Text, "", "each connection uses a new token"))
}
