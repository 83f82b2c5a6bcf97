package mysqltest

import "fmt"

// Version is a MySQL or MariaDB release series that tests can start.
type Version string

// Supported versions. Server.Version holds the exact release.
const (
	MySQL97     Version = "MySQL 9.7"
	MySQL80     Version = "MySQL 8.0"
	MariaDB1011 Version = "MariaDB 10.11"
	MariaDB118  Version = "MariaDB 11.8"

	// MySQL56 and the constants that follow it are tested only if CDCD_TEST_ALL is set.
	MySQL56    Version = "MySQL 5.6"
	MySQL57    Version = "MySQL 5.7"
	MariaDB105 Version = "MariaDB 10.5"
	MariaDB114 Version = "MariaDB 11.4"
)

// Versions returns all supported versions.
func Versions() []Version {
	return []Version{MySQL97, MySQL80, MariaDB1011, MariaDB118, MySQL56, MySQL57, MariaDB105, MariaDB114}
}

// Flavor distinguishes MySQL from MariaDB.
type Flavor string

// Server flavors, with the names that go-mysql uses.
const (
	MySQL   Flavor = "mysql"
	MariaDB Flavor = "mariadb"
)

// serverSpec describes how to run a Version.
type serverSpec struct {
	version Version
	flavor  Flavor
	rare    bool   // tested only if CDCD_TEST_ALL is set
	dsnEnv  string // name of the environment variable with an external server's DSN
	image   string // official Docker image
	tag     string
	dist    dist     // how to download the server to run it without Docker
	flags   []string // mysqld flags
}

// commonFlags returns the flags for every server. They enable the binlog and reduce resource
// usage, but keep the data safe if the process crashes.
func commonFlags() []string {
	return []string{
		"--server-id=1", "--log-bin=binlog", "--binlog-format=ROW",
		"--skip-name-resolve", "--max-connections=200",
		"--innodb-flush-log-at-trx-commit=2", "--innodb-buffer-pool-size=64M", "--innodb-log-buffer-size=4M",
		"--innodb-doublewrite=0", "--innodb-read-io-threads=2", "--innodb-write-io-threads=2",
	}
}

func lookupSpec(v Version) (serverSpec, error) {
	// MariaDB 11.4 and later get --skip-ssl below. Otherwise they generate an RSA key at each
	// start, which takes up to 30 seconds.
	mysql := append(commonFlags(), "--gtid-mode=ON", "--enforce-gtid-consistency=ON",
		"--binlog-rows-query-log-events=ON", "--performance-schema=OFF")
	maria := append(commonFlags(), "--binlog-annotate-row-events=ON", "--innodb-log-file-size=32M")
	switch v {
	case MySQL97:
		return serverSpec{
			version: v, flavor: MySQL, dsnEnv: "CDCD_TEST_MYSQL_DSN", image: "mysql", tag: "9.7",
			dist: mysql97Dist(), flags: append(mysql, "--mysqlx=OFF", "--innodb-redo-log-capacity=64M", "--innodb-log-writer-threads=OFF"),
		}, nil
	case MySQL80:
		return serverSpec{
			version: v, flavor: MySQL, image: "mysql", tag: "8.0",
			dist: mysql80Dist(), flags: append(mysql, "--mysqlx=OFF", "--innodb-redo-log-capacity=64M", "--innodb-log-writer-threads=OFF"),
		}, nil
	case MariaDB1011:
		return serverSpec{
			version: v, flavor: MariaDB, dsnEnv: "CDCD_TEST_MARIADB_DSN", image: "mariadb", tag: "10.11",
			dist: mariadb1011Dist(), flags: maria,
		}, nil
	case MariaDB118:
		return serverSpec{
			version: v, flavor: MariaDB, image: "mariadb", tag: "11.8",
			dist: mariadb118Dist(), flags: append(maria, "--skip-ssl"),
		}, nil
	case MySQL56:
		return serverSpec{
			version: v, flavor: MySQL, rare: true, image: "mysql", tag: "5.6",
			dist: mysql56Dist(), flags: append(mysql, "--log-slave-updates", "--innodb-log-file-size=32M"),
		}, nil
	case MySQL57:
		return serverSpec{
			version: v, flavor: MySQL, rare: true, image: "mysql", tag: "5.7",
			dist: mysql57Dist(), flags: append(mysql, "--innodb-log-file-size=32M"),
		}, nil
	case MariaDB105:
		return serverSpec{
			version: v, flavor: MariaDB, rare: true, image: "mariadb", tag: "10.5",
			dist: mariadb105Dist(), flags: maria,
		}, nil
	case MariaDB114:
		return serverSpec{
			version: v, flavor: MariaDB, rare: true, image: "mariadb", tag: "11.4",
			dist: mariadb114Dist(), flags: append(maria, "--skip-ssl"),
		}, nil
	default:
		return serverSpec{}, fmt.Errorf("mysqltest: unknown server version %q", v)
	}
}
