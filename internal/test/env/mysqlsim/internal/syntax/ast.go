package syntax

import (
	"fmt"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
)

// Statement is a parsed statement.
type Statement struct {
	Text string
	Node any // one of this package's statement types
}

// ExprKind distinguishes the nodes of an expression.
type ExprKind int

// The kinds of expressions.
const (
	Literal ExprKind = iota
	Column
	Variable
	Call // a function or an operator
	Subquery
	Star
)

// Expr is a node of an expression.
type Expr struct {
	Kind      ExprKind
	Name      string // upper case for a call; lower case for a variable, with @ for a user variable
	Qualifier string // the table of a column
	Global    bool   // the scope of a variable
	Value     catalog.Value
	Args      []*Expr
	Query     Query
}

// Query holds one SELECT, or the operands of UNION ALL.
type Query []*Select

// Select is a query block with at most one table.
type Select struct {
	Items   []Assignment
	Table   catalog.Name
	Derived Query
	Alias   string
	Index   string // from an index hint
	Filter
	ForUpdate bool
}

// Filter holds the clauses that choose rows.
type Filter struct {
	Where         *Expr
	Order         []Order
	Offset, Limit int
}

// Order is an item of ORDER BY.
type Order struct {
	Expr       *Expr
	Descending bool
}

// Assignment is a named expression.
type Assignment struct {
	Name   string
	Expr   *Expr
	Global bool // SET GLOBAL
}

// Explain is EXPLAIN of a query.
type Explain struct{ Query Query }

// Insert is INSERT with either values or a query.
type Insert struct {
	Table   catalog.Name
	Columns []string
	Values  [][]*Expr
	Query   Query
}

// Update is UPDATE, or DELETE if Set is nil.
type Update struct {
	Table catalog.Name
	Set   []Assignment
	Filter
}

// CreateDatabase is CREATE DATABASE.
type CreateDatabase struct {
	Name, Charset string
	IfNotExists   bool
}

// DropDatabase is DROP DATABASE.
type DropDatabase struct {
	Name     string
	IfExists bool
}

// CreateTable is CREATE TABLE.
type CreateTable struct {
	Table, Like catalog.Name
	IfNotExists bool
	Charset     string
	Changes     catalog.Changes
}

// AlterTable is ALTER TABLE.
type AlterTable struct {
	Table, RenameTo catalog.Name
	Changes         catalog.Changes
}

// DropTables is DROP TABLE.
type DropTables struct {
	Tables   []catalog.Name
	IfExists bool
}

// RenameTables is RENAME TABLE. Old and new names alternate.
type RenameTables []catalog.Name

// Truncate is TRUNCATE TABLE.
type Truncate struct{ Table catalog.Name }

// Set assigns variables.
type Set []Assignment

// SetTransaction is SET TRANSACTION.
type SetTransaction struct {
	Session           bool
	Isolation, Access string // empty if unchanged
}

// Begin is BEGIN or START TRANSACTION.
type Begin struct {
	Snapshot bool
	Access   string
}

// LockTables is LOCK TABLES, or FLUSH TABLES with names and WITH READ LOCK.
type LockTables struct{ Read, Write []catalog.Name }

// XID identifies an XA branch.
type XID struct {
	Global, Branch string
	Format         int
}

func (x XID) String() string { return fmt.Sprintf("X'%x',X'%x',%d", x.Global, x.Branch, x.Format) }

// XA is an XA statement that names a branch.
type XA struct {
	Verb     string
	XID      XID
	OnePhase bool
}

// Show is a SHOW statement.
type Show struct {
	Subject  string // such as BINARY LOGS
	Global   bool
	Table    catalog.Name
	File     string
	Position int
	Like     *Expr
	Filter
}

// Command is a statement of fixed keywords and at most one argument.
type Command struct{ Keywords, Argument string }
