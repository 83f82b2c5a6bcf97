package mysqltest

import (
	"fmt"
	"strings"
)

// mixedColumns are column definitions of many types, as SHOW CREATE TABLE prints them.
var mixedColumns = []string{
	"int NOT NULL", "varchar(64) COLLATE utf8mb4_bin DEFAULT NULL", "decimal(12,2) NOT NULL DEFAULT '0.00'",
	"datetime(6) DEFAULT NULL", "text", "enum('new','open','closed') NOT NULL DEFAULT 'new'", "bigint unsigned DEFAULT NULL",
	"timestamp NULL DEFAULT CURRENT_TIMESTAMP", "tinyint(1) NOT NULL DEFAULT '0'", "varchar(255) NOT NULL DEFAULT '' COMMENT 'as it was entered'",
	"json DEFAULT NULL", "double DEFAULT NULL", "char(36) CHARACTER SET ascii DEFAULT NULL", "varbinary(16) DEFAULT NULL",
}

// MixedTable returns the CREATE TABLE statement of generated table number i, for tests that
// need many tables. It has 5 to 40 columns of various types, formatted as by SHOW CREATE TABLE.
func MixedTable(i int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE TABLE `%s` (\n  `id` bigint unsigned NOT NULL AUTO_INCREMENT,\n", MixedName(i))
	for c := 1; c < 5+i%36; c++ {
		fmt.Fprintf(&b, "  `column_%02d` %s,\n", c, mixedColumns[(c+i)%len(mixedColumns)])
	}
	b.WriteString("  PRIMARY KEY (`id`),\n  KEY `by_id` (`id`)\n")
	b.WriteString(") ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci")
	return b.String()
}

// MixedName returns the name of the table that MixedTable(i) defines.
func MixedName(i int) string { return fmt.Sprintf("table_%05d", i) }
