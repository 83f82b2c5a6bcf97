// Package messageid creates the ids by which a sink recognizes replayed records.
//
// An id has the form epoch/transaction/scope.row.role:
//   - The epoch identifies the connector and its last offset reset.
//   - The transaction is a GTID, or file:offset. For XA it is that of the XA COMMIT.
//   - The scope is a hash of the change's time, table and contract. The time separates transactions
//     that reuse a GTID. Row values are not hashed, because that would reveal masked columns.
//   - The row counts the table's earlier rows in the transaction, whether published or not. It
//     therefore depends neither on filters, nor on other tables, nor on event boundaries.
//   - The role distinguishes the records of one row.
//
// A record is lost if it gets the id of another change, but only repeated if its id changes. If in
// doubt, the id must change.
package messageid
