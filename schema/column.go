package schema

import (
	"cmp"
	"strings"

	"cdcd/internal/base/sqlscan"
)

// Type is a column type. SQL synonyms such as INT and INTEGER share a Type, unless they produce
// different change events. In DDL from the binlog, Debezium distinguishes BOOL from TINYINT(1)
// and REAL from DOUBLE, so these are separate types.
type Type uint8

// The column types of MySQL 5.6-9.x and MariaDB 10.11-11.4.
const (
	TypeUnknown Type = iota
	TypeBool         // BOOL, BOOLEAN as written in DDL text; SHOW CREATE TABLE prints tinyint(1)
	TypeTinyInt
	TypeSmallInt
	TypeMediumInt
	TypeInt
	TypeBigInt
	TypeFloat
	TypeDouble
	TypeReal // REAL as written in DDL text; stored as DOUBLE
	TypeDecimal
	TypeBit
	TypeYear
	TypeDate
	TypeTime
	TypeDatetime
	TypeTimestamp
	TypeChar
	TypeVarchar
	TypeTinyText
	TypeText
	TypeMediumText
	TypeLongText
	TypeBinary
	TypeVarbinary
	TypeTinyBlob
	TypeBlob
	TypeMediumBlob
	TypeLongBlob
	TypeEnum
	TypeSet
	TypeJSON
	TypeGeometry
	TypePoint
	TypeLineString
	TypePolygon
	TypeMultiPoint
	TypeMultiLineString
	TypeMultiPolygon
	TypeGeometryCollection
	TypeVector
	TypeUUID  // MariaDB
	TypeInet4 // MariaDB
	TypeInet6 // MariaDB
)

// DefaultKind classifies a column's DEFAULT clause.
type DefaultKind uint8

// The kinds of DEFAULT clause.
const (
	DefaultNone       DefaultKind = iota // no DEFAULT clause
	DefaultNull                          // DEFAULT NULL
	DefaultLiteral                       // a literal; its value is in Default.Text
	DefaultNow                           // CURRENT_TIMESTAMP and its synonyms
	DefaultExpression                    // DEFAULT (expr); the expression is not stored
)

// Default is a column's DEFAULT clause.
type Default struct {
	Kind DefaultKind `json:"kind,omitempty"`
	// Text is the literal as written in the DDL, without the outer quotes or a charset
	// introducer. Doubled quotes and backslashes are not unescaped, because Debezium prints
	// them as written. Numbers and bit or hex literals keep their notation.
	Text string `json:"text,omitempty"`
	// Quoted means that the literal was in quotes.
	Quoted bool `json:"quoted,omitempty"`
	// Value is the value of a quoted literal if Text alone would suggest another, because of double
	// quotes or NO_BACKSLASH_ESCAPES. Releases up to 0.3 ignore it.
	Value string `json:"value,omitempty"`
}

// Unescaped returns the value of a quoted literal.
func (d *Default) Unescaped() string { return cmp.Or(d.Value, sqlscan.Unescape(d.Text, '\'', true)) }

// Column is one column of a table definition.
type Column struct {
	Name     string `json:"name"`
	Type     Type   `json:"type"`
	Unsigned bool   `json:"unsigned,omitempty"`
	Zerofill bool   `json:"zerofill,omitempty"`
	// Length is the first number after the type name, such as 10 in DECIMAL(10,2). Depending on
	// the type it is a display width, a precision, or a count of characters, bytes, bits or
	// dimensions. It is -1 if the DDL omits it, and for TIME, DATETIME and TIMESTAMP.
	Length int `json:"length"`
	// Scale is the second number in parentheses for numeric types, and the
	// number of fraction digits for TIME, DATETIME and TIMESTAMP; -1 when the
	// DDL gives none.
	Scale int `json:"scale"`
	// Charset and Collation name the column's character set and collation, inherited from the
	// table, database or server if the column declares none. They are set for character types,
	// ENUM and SET, and for a MariaDB JSON column after CONVERT TO CHARACTER SET. Names are in
	// lower case, and utf8 is stored as utf8mb3. Collation is empty if the DDL names only the
	// charset, which selects its default collation.
	Charset   string `json:"charset,omitempty"`
	Collation string `json:"collation,omitempty"`
	// Members holds the labels of ENUM and SET in definition order, in UTF-8,
	// unquoted and unescaped.
	Members       []string `json:"members,omitempty"`
	Nullable      bool     `json:"nullable,omitempty"`
	Default       Default  `json:"default,omitzero"`
	OnUpdate      bool     `json:"on_update,omitempty"` // ON UPDATE CURRENT_TIMESTAMP
	AutoIncrement bool     `json:"auto_increment,omitempty"`
	Generated     bool     `json:"generated,omitempty"`
	Invisible     bool     `json:"invisible,omitempty"`
	// Implicit marks the columns row_start and row_end that MariaDB adds to a
	// system-versioned table: they are in the rows, but were never declared.
	Implicit bool   `json:"implicit,omitempty"`
	Comment  string `json:"comment,omitempty"`
	// EmptyComment means that the DDL has an empty COMMENT, which Debezium distinguishes from
	// no comment.
	EmptyComment bool `json:"empty_comment,omitempty"`
	// SRID is the spatial reference system of a spatial column, 0 when none.
	SRID uint32 `json:"srid,omitempty"`
	// TypeText is the base type as the DDL wrote it, upper case without
	// parentheses ("INT", "BOOL", "DOUBLE PRECISION").
	TypeText string `json:"type_text,omitempty"`
	// UnknownLabels means that a "?" in Members may stand for a character beyond U+FFFF, which
	// SHOW CREATE TABLE cannot print; see [ReadLabels]. It is not stored.
	UnknownLabels bool `json:"-"`
	// ExactLabels means that each "?" in Members is known to be a question mark. It is set only if
	// that could be doubted. Older releases ignore and drop it, which is safe.
	ExactLabels bool `json:"exact_labels,omitempty"`
}

func equalFold(a, b string) bool { return strings.EqualFold(a, b) }

// Commented reports whether the column has a comment, even an empty one.
func (c *Column) Commented() bool { return c.Comment != "" || c.EmptyComment }
