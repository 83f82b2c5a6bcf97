// Package cascade marks the captured tables that foreign keys change without row events.
//
// The schema history contains no foreign keys. A [Watch] reads them from the server before the stream
// starts, and then follows the DDL.
package cascade
