// Package keystore loads TLS certificates and private keys from PEM files, PKCS #12 stores and
// Java key stores (JKS). They are used for connections to the database, Kafka and schema
// registries.
package keystore
