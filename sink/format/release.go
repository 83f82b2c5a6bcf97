package format

import "cdcd/schema"

// Release is the Debezium release whose record format is reproduced (debezium.version).
type Release string

// Supported Debezium releases.
const (
	Debezium36 Release = "3.6"
	Debezium37 Release = "3.7"
)

// Version returns the release's value for source.version.
func (r Release) Version() string {
	if r == Debezium37 {
		return "3.7.1.Final"
	}
	return "3.6.1.Final"
}

// isJDBCTinyInt reports whether a column has the JDBC type TINYINT. Debezium 3.6 uses SMALLINT
// for every TINYINT column. Debezium 3.7 uses TINYINT, except for columns that 3.6 wrote to the
// schema history; Config.KeepInt16 identifies those.
func (enc *Encoder) isJDBCTinyInt(id schema.ID, c *schema.Column) bool {
	return c.Type == schema.TypeTinyInt && enc.cfg.Release == Debezium37 && (enc.cfg.KeepInt16 == nil || !enc.cfg.KeepInt16(id, c.Name))
}
