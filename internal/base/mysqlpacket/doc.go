// Package mysqlpacket reads the messages of MySQL's protocol from a connection. Unlike
// go-mysql, it does not copy a message that fits its buffer. It also classifies and redacts errors.
package mysqlpacket
