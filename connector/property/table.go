package property

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
)

// Table returns every property that Debezium 3.6, Debezium 3.7 and Kafka Connect define for a
// MySQL or MariaDB connector, in documentation order. An exact name takes precedence over a
// pattern, and a more specific pattern over a less specific one.
func Table() []Section {
	return []Section{
		{"Identity", identityRows()},
		{"Connection", connectionRows()},
		{"Database TLS", tlsRows()},
		{"IAM authentication", iamRows()},
		{"Capture", captureRows()},
		{"Values", valueRows()},
		{"Column masks and metadata", columnRows()},
		{"Names and topics", namingRows()},
		{"Converters", converterRows()},
		{"Protobuf and JSON Schema", schemaFormatRows()},
		{"Topic creation", topicCreationRows()},
		{"Pulsar", sinkRows()},
		{"Producer", producerRows()},
		{"Kafka Connect", connectRows()},
		{"Delivery", deliveryRows()},
		{"Large values", largeValueRows()},
		{"Binlog archive", archiveRows()},
		{"Streaming", streamingRows()},
		{"Heartbeats", heartbeatRows()},
		{"Contracts", contractRows()},
		{"Verification and repair", repairRows()},
		{"Errors", errorRows()},
		{"Snapshots", snapshotRows()},
		{"Schema history", historyRows()},
		{"Signals and notifications", signalRows()},
		{"Debezium internals", internalRows()},
		{"Old names", oldNameRows()},
	}
}

const (
	ownReconnect = "cdcd reconnects automatically"
	noJDBC       = "cdcd has no JDBC driver"
	stopsOnError = "cdcd skips rejected rows only if cdcd.dead.letter.topic is set; otherwise it stops and reports the position and table"
	noClasses    = "cdcd runs no Java classes"
	ownHistory   = "cdcd stores table definitions with its binlog position"
	javaOnly     = "applies only to Debezium's Java process"

	splitsTables = "cdcd always splits large tables between snapshot threads"
)

var (
	prefixSyntax = regexp.MustCompile(`^[a-zA-Z0-9_.\-]+$`)
	hostSyntax   = regexp.MustCompile(`^[\w\-.:\[\]]+(\s*,\s*[\w\-.:\[\]]+)*$`)
)

func identityRows() []Definition {
	return []Definition{
		supported("name", Text, "").doc("Name of the connector, unique within the cluster. The binlog position is stored under this name."),
		supported("connector.class", Class, "").required().
			checked(checkConnectorClass).
			doc("Selects the database: `io.debezium.connector.mysql.MySqlConnector` (`MySqlConnector`, `MySql`) or `io.debezium.connector.mariadb.MariaDbConnector` (`MariaDbConnector`, `MariaDb`)."),
		supported("tasks.max", Int, "1").checked(between(1, 1)).doc("Number of tasks. It must be 1, because the binlog is one stream."),
		supported("topic.prefix", Text, "").required().checked(matchesRegexp(prefixSyntax, "only letters, digits, '_', '.' and '-' are allowed")).
			doc("First part of the topic names: `cdc` sends `shop.orders` to `cdc.shop.orders`. It also appears in schema names and in `source.name`."),
	}
}

func connectionRows() []Definition {
	return []Definition{
		supported("database.hostname", Text, "").required().checked(matchesRegexp(hostSyntax, "want a host name or an address, or several separated by commas")).
			doc("Host name or address of the database server, or a [failover list](../guides/replica.md#server-failover) of up to 16 `host:port` entries."),
		supported("database.port", Int, "3306").checked(between(1, 65535)).doc("Port of each server that has none in `database.hostname`."),
		supported("database.user", Text, "").required().doc("User name for the database connection."),
		supported("database.password", Password, "").doc("Password of the database user."),
		supported("database.server.id", Long, "").required().checked(checkServerID).
			doc("Server ID with which the connector registers as a replica. No other replica or connector of the server may use it."),
		ignored("database.server.id.offset", Long, "10000", "cdcd uses one server ID"),
		supported("cdcd.failover.timeout.ms", Millis, "5000").since(3).checked(between(100, 3600_000)).
			doc("A server of a failover list is unreachable if it twice fails to respond within this time."),
		supported("cdcd.failover.stall.ms", Millis, "30000").since(3).checked(between(1000, 86_400_000)).
			doc("A server of a failover list has stalled if it applies nothing for this time while another is ahead. Set it above your longest transaction or DDL. Detection takes up to a third longer, and is off during initial and blocking snapshots."),
		supported("connect.timeout.ms", Millis, "30000").checked(between(1, 3600_000)).
			doc("Timeout for connecting and logging in to the database server."),
		supported("database.query.timeout.ms", Millis, "600000").checked(between(0, 1<<40)).
			doc("Timeout for SQL statements, but not for a snapshot's scan; 0 disables it. If set explicitly, it also ends a snapshot whose signal's filter returns no row for that long."),
		supported("database.initial.statements", Text, "").containsSQL().
			doc("SQL to run at the start of every connection except the binlog connection. `;` separates statements, and `;;` is a literal semicolon."),
		supported("driver.allowPublicKeyRetrieval", Bool, "false").
			doc("Allows sending the password without TLS, encrypted with a server key that an attacker could replace. Otherwise such logins work only over loopback. The binlog connection always accepts that key."),
		supported("database.allowPublicKeyRetrieval", Bool, "false").doc("Older name of `driver.allowPublicKeyRetrieval`."),
		ignored("database.jdbc.driver", Class, "com.mysql.cj.jdbc.Driver", noJDBC),
		ignored("database.protocol", Text, "jdbc:mysql", noJDBC),
		ignored("driver.connectionTimeZone", Text, "", "TIMESTAMPs are read in UTC"),
		ignored("database.connectionTimeZone", Text, "", "TIMESTAMPs are read in UTC"),
		ignored("database.serverTimezone", Text, "", "TIMESTAMPs are read in UTC"),
		ignored("connect.keep.alive", Bool, "true", ownReconnect),
		ignored("connect.keep.alive.interval.ms", Millis, "60000", ownReconnect),
		ignored("connect.keep.alive.max.reconnect.attempts", Int, "0", ownReconnect),
		ignored("use.nongraceful.disconnect", Bool, "false", javaOnly),
		ignored("binlog.net.write.timeout", Int, "0", "cdcd sets `net_write_timeout` to ten minutes on the binlog connection"),
		ignored("binlog.net.read.timeout", Int, "0", "this timeout cannot expire, because the server never waits for data from cdcd"),
		ignored("connection.validation.timeout.ms", Millis, "60000", "`connect.timeout.ms` applies instead"),
		warned("driver.*", Text, "", noJDBC),
	}
}

// Descriptions that several TLS clients share.
const (
	trustFile         = "File of trusted CA certificates (PEM, PKCS #12 or JKS); defaults to the system's."
	identityFile      = "File with the client certificate and its key (PEM, PKCS #12 or JKS)."
	storePassword     = "Password of the PKCS #12 or JKS file. PEM files need none."
	keyPassword       = "Password of a JKS key, if it differs from the keystore's."
	storeTypes        = "Format of the file: `PEM`, `PKCS12` or `JKS`; detected if unset."
	inlineTrust       = "Trusted CA certificates, as inline PEM."
	inlineCertificate = "The client certificate, as inline PEM."
	inlineKey         = "Private key of the client certificate, as inline PEM."
)

func tlsRows() []Definition {
	return []Definition{
		supported("database.ssl.mode", Choice, "").
			withChoices("disabled", "preferred", "required", "verify_ca", "verify_identity", "disable", "trust", "verify-ca", "verify-full").
			doc("Use of TLS 1.2 or later. MySQL: `disabled` never encrypts, `preferred` (default) encrypts if the server can, `required` always encrypts but trusts any certificate, `verify_ca` checks the CA, and `verify_identity` also the host name. MariaDB: `disable` (default) never encrypts, `trust` trusts any certificate, `verify-ca` checks the CA, and `verify-full` also the host name."),
		supported("database.ssl.truststore", Text, "").doc(trustFile),
		supported("database.ssl.truststore.password", Password, "").doc(storePassword),
		supported("database.ssl.keystore", Text, "").doc(identityFile),
		supported("database.ssl.keystore.password", Password, "").doc(storePassword),
		warned("database.*", Text, "", "unknown to cdcd and Debezium, and cdcd has no JDBC driver").ignoredByDebezium(),
	}
}

// checkServerID validates database.server.id, which Debezium truncates to 32 bits.
func checkServerID(value string) error {
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil || n < 1 || uint32(n) == 0 {
		return errors.New("must be an integer from 1 to 4294967295")
	}
	return nil
}

func checkConnectorClass(class string) error {
	err := oneOf(class,
		"io.debezium.connector.mysql.MySqlConnector", "MySqlConnector", "MySql",
		"io.debezium.connector.mariadb.MariaDbConnector", "MariaDbConnector", "MariaDb")
	if err != nil {
		return fmt.Errorf("%w; cdcd captures only MySQL and MariaDB, so keep other connectors on Kafka Connect", err)
	}
	return nil
}
